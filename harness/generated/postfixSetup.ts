/** What a node without Postfix's tools answers to the comparison of Postfix. */
import type { PostfixSetup } from "../../provider/src/mail/comparison/model/sync";

export function postfixSetup(parts: Partial<PostfixSetup> = {}): PostfixSetup {
  return {
    version: "3.7.11",
    names: [],
    main: {},
    effective: parts.main ?? {},
    computedDefaults: {},
    indirect: {},
    master: {},
    files: {},
    needs: {},
    hasSnakeoil: true,
    rollouts: [],
    ...parts,
  };
}

/** Whether a command's standard input is the program that reads the setup. */
export const isSetupProgram = (stdin = ""): boolean => stdin.includes('\nrun("pulumi_pacemaker.postfix.setup"');
