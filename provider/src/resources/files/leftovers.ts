/** Reports the settings and files that a program has dropped. They stay, because what was there before is not known. */
import type { CommonInputs, Properties } from "../../engine/manifest/inputs";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { filesLifecycle } from "./lifecycle";

export interface Leftovers {
  /** Sentences that name what stays, and say how to remove it. They never have a value or the content of a file. */
  readonly sentences: readonly string[];
  /** Whether the program has only dropped nulls, as it may once they have had their effect. */
  readonly isExpected?: boolean;
}

/**
 * Compares the stored inputs of a resource with the program. Any of the values may be unknown or a hidden secret.
 *
 * @param declared the inputs of each resource of that type which the program declares now
 */
export type FindLeftovers = (previous: Properties, declared: readonly Properties[]) => Leftovers;

/** Returns the sentence about dropped files, if there are any. */
export function describeKeptFiles(paths: readonly string[], condition: string): string[] {
  if (paths.length === 0) return [];
  return [
    `The program no longer declares these files, but they stay on the nodes: ${paths.join(", ")}. ` +
      `Delete them there by hand, ${condition}.`,
  ];
}

type FilesLifecycle<Inputs extends CommonInputs> = ReturnType<typeof filesLifecycle<Inputs>>;

/** Returns handlers that also report the leftovers: in a preview, in a dry run, and after an update or a delete. */
export function reportingLeftovers<Inputs extends CommonInputs & Properties>(
  typeName: string,
  find: FindLeftovers,
  handlers: FilesLifecycle<Inputs>,
): FilesLifecycle<Inputs> {
  const report = (session: ClusterSession, previous: Inputs, inputs?: Inputs): void => {
    const program = session.program.checkedResources();
    // A destroy has no program.
    if (!inputs && program.length === 0) return;
    const others = program.filter(({ type }) => type.name === typeName).map((other) => other.inputs);
    const { sentences, isExpected } = find(previous, inputs ? [inputs, ...others] : others);
    const text = sentences.join("\n");
    if (text === "" || !session.reporter.isFirst("leftovers", previous.resourceId, text)) return;
    if (isExpected) session.reporter.note(previous.resourceId, text);
    else session.reporter.warn(previous.resourceId, text);
  };
  return {
    ...handlers,
    async previewChange(request) {
      await handlers.previewChange(request);
      report(request.session, request.previous, request.inputs);
    },
    async apply(request) {
      const applied = await handlers.apply(request);
      if (request.previous) report(request.session, request.previous, request.inputs);
      return applied;
    },
    async delete(request) {
      await handlers.delete(request);
      if (!request.isRollback) report(request.session, request.state);
    },
    outsideCib: {
      ...handlers.outsideCib!,
      predict(request) {
        const prediction = handlers.outsideCib!.predict(request);
        const previous = request.verb === "delete" ? request.inputs : request.previous;
        const { sentences } = previous && !request.isUnchanged ? find(previous, request.declared) : { sentences: [] };
        if (sentences.length === 0) return prediction;
        return { ...prediction, why: [...(prediction.why ? [`${prediction.why}.`] : []), ...sentences].join(" ") };
      },
    },
  };
}
