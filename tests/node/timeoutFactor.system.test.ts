/** The time limits inside the Python code that runs on a node. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { buildFileScript } from "../../provider/src/engine/files/script";
import type { FilesNode } from "../../provider/src/engine/files/inspect";
import { pythonCommand } from "../../provider/src/common/python";
import { timeoutAdvice } from "../../provider/src/common/timeoutFactor";
import { postfixTrial } from "../../provider/src/mail/configuration/trial";
import { needsPython36, rhel8Node } from "./node";

test("node.py scales the limit of a command, and names the factor", needsPython36, async (t) => {
  const { host } = await rhel8Node(t);
  const script = buildFileScript({ do: "probe", id: "mail", argv: ["true"], files: [], timeoutFactor: 2 });
  const stdin = `${script}\nprint(command(["sleep", "600"], seconds=1)["words"])\n`;
  const { stdout, stderr } = await host.exec(pythonCommand("-"), { stdin });
  assert.equal(stdout.trim().split("\n").at(-1), `it did not end within 2 s, and was ended. ${timeoutAdvice}`, stderr);
});

test("the Postfix trial scales its limits", needsPython36, async (t) => {
  const { host } = await rhel8Node(t);
  const { staged, live } = postfixTrial({
    folder: "/etc/postfix",
    paths: [],
    pathsOfOthers: [],
    expectation: () => ({ servers: "none", serves: false, seconds: 0, addresses: [] }),
    warn: () => undefined,
    scale: { timeoutFactor: 2.5 },
  });
  /** Loads the modules of a command, and prints the expressions instead of running the trial. */
  const evaluate = async (argv: readonly string[], expressions: string): Promise<string> => {
    const { stdout, stderr } = await host.exec(
      argv.map((word) =>
        word.replace(
          "importlib.import_module(entry).main()",
          `module = importlib.import_module(entry); print(${expressions})`,
        ),
      ),
    );
    return `${stdout}${stderr}`.trim();
  };
  const limits = "module.TRIAL_SECONDS, module.REPLY_SECONDS, module.ATTEMPT_SECONDS, module.ADVICE";
  assert.equal(await evaluate(staged({} as FilesNode, false), limits), `125 50 25 ${timeoutAdvice}`);
  assert.equal(await evaluate(live, "module.scaled(10)"), "25");
});
