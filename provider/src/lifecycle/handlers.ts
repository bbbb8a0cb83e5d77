import { isDeepStrictEqual } from "node:util";
import type { z } from "zod";
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import { boundOf, whyForbidden } from "../cluster/preflight/preflight";
import { hasMoved } from "../cluster/await/activeNode";
import { downOf } from "../cluster/await/start";
import { warn } from "../common/reporter";
import type { Connection } from "../common/connection";
import {
  isAskedToReplace,
  isForCommand,
  isGroupInRun,
  isPartOnly,
  isPreviewAlone,
  previewWasSeen,
  urnOf,
} from "../pulumi/engine";
import { PacemakerError } from "../common/errors";
import { toItsEnd } from "../pulumi/shutdown";
import { leaveAbandonedGroup } from "../operations/abandonedGroup";
import { noteGone, noteReturning } from "../operations/references";
import { whileDeleted } from "../operations/deleteOrder";
import { isBereft, noteWhole, recordMemberOrder } from "../operations/restore";
import { isHalfDone } from "../cluster/files/rollout";
import { noteLook } from "../cluster/transaction/changes";
import { observe, observeShared, pushCount } from "../cluster/cibReader";
import { hasMade, noteUnmade } from "../cluster/transaction/replay";
import { changeBegins, expectChange } from "../cluster/transaction/batchWindow";
import { forgivingWhatComes } from "../resources/files/providedFiles";
import { tellChanged } from "../preview/secrets";
import { claim, claimId } from "../manifest/claims";
import {
  noteDeclared,
  noteOwn,
  tellWithoutGroup,
  unfitForClone,
  type Member,
} from "../manifest/manifest";
import { holdDependentsOnReplace, releaseDroppedHolds } from "./holdDependents";
import { refuseBeyond } from "../preview/disruption/preApplyGate";
import { tellFindings } from "../preview/lintFindings";
import {
  connectionNow,
  isOfRefresh,
  noteOfProgram,
  said,
} from "../manifest/codec";
import {
  askedAsNew,
  noteAskedAsNew,
  isReplacedOn,
  noteMade,
  noteReplaced,
  noteReplaceOn,
  replacedBy,
  replacementOf,
} from "./replacements";
import { isRenamed, markChecked, noteOwner } from "./renames";
import {
  changedInputs,
  incomplete,
  isUnfinished,
  touchesCluster,
} from "./changedInputs";
import { failuresOf, holdsUnknown } from "./schema";
import { jumpHostRefusal } from "./jumpHosts";
import { hasKeptChanged, keptIn, warnOfUnrecordedKept } from "./ignoredInputs";
import { noteKind, uniqueId } from "./registry";
import {
  atBoundary,
  declaredUrn,
  marked,
  messageOf,
  partial,
  plain,
  quiet,
  told,
  withoutProvider,
  type Handlers,
  type Properties,
} from "./boundary";

export type { Handlers, Properties } from "./boundary";
import { providerText, type ProviderName } from "../sdk/providerText";
import { ofFiles, putOn } from "../preview/dryRun";
import { unknownNodes } from "./namedNodes";
import { wrongRule } from "../resources/constraints/ruleValues";
import { noteResting, takenUp } from "./reapplyDependents";
import { noteStranded, waitsOf } from "./orphanedWaits";
import { askedAboutAll } from "../preview/programPreview";

/** What the inputs of every kind have. */
export interface CommonInputs {
  connection: Connection;
  resourceId: string;
  /** Whether to undo a change whose outcome was not reached. */
  rollback?: boolean;
}

/** Inputs that say which object it is: a change of one makes another one. */
const identity = ["resourceId", "agent"];

export interface Applied<Outputs> {
  /** Whether the resource stood in the cluster before. */
  readonly existed: boolean;
  /** Whether it was made as a member that its group will start: until then, nothing is to come of it. */
  readonly isStaged?: boolean;
  /** The outputs that are known already. */
  readonly outputs?: Outputs;
}

/** What a kind of resource says of itself; all that is common to the kinds is in `handlers`. */
export interface Kind<Inputs extends CommonInputs, Outputs> {
  /** Its name in `pulumi-pacemaker/provider`. */
  readonly name: ProviderName;
  readonly schema: z.ZodType;
  readonly inputNames: readonly (keyof Inputs & string)[];
  /** Whether its resourceId is no id of the cluster's configuration: others than its own kind may have the same. */
  readonly isOutside?: true;
  /** What no two resources of a program may declare, in words: "the property stonith-enabled". */
  readonly claims?: (inputs: Inputs) => readonly string[];
  /** Gives defaults and the one spelling of what can be spelled in several ways. Unknown values pass untouched. */
  readonly normalise: (inputs: Properties) => Properties;
  /** Brings the configuration to the inputs. Whatever it throws, it has left nothing half-done. */
  readonly apply: (
    inputs: Inputs,
    previous?: Inputs & Outputs,
  ) => Promise<Applied<Outputs>>;
  /** Waits for the outcome and proves it. When it throws, the resource is there, but not as it should be. */
  readonly settle: (inputs: Inputs) => Promise<Outputs>;
  /**
   * Looks whether the cluster forbids what is declared, before anything is touched: in preview already. Not asked where the
   * inputs are those of the state.
   *
   * @param previous the inputs in the state; undefined for a new resource. With another resourceId, it is to be replaced.
   * @throws PacemakerError that says why.
   */
  readonly examine: (inputs: Inputs, previous?: Inputs) => Promise<void>;
  /** How long `examine` may take before the preview goes on without it. Default 30. */
  readonly examineSeconds?: number;
  /** Tells the person what `apply` will make the cluster do, or what replacing it will. It throws nothing. */
  readonly foretell: (
    inputs: Inputs,
    previous: Inputs & Outputs,
    isReplacement: boolean,
  ) => Promise<void>;
  /**
   * Tells the person of what they should know whatever they change; in preview. It throws nothing.
   *
   * @param mayAsk whether the nodes are asked though nothing in the state calls for it
   */
  readonly remind?: (state: Inputs & Outputs, mayAsk: boolean) => Promise<void>;
  /** Whether the state says that something is left to do, though the inputs are the same. */
  readonly isUnfinished?: (state: Inputs & Outputs) => boolean;
  /** Whether this process has made something that waits for it, though its inputs are the same. */
  readonly isWaitedFor?: (inputs: Inputs) => boolean;
  /** Outputs that record what the program says beside the inputs. An update that only stores the state refreshes them. */
  readonly record?: (inputs: Inputs, previous?: Inputs & Outputs) => Outputs;
  /** Whether those outputs need an update, though the inputs are the same. */
  readonly isRecordOutdated?: (
    inputs: Inputs,
    previous: Inputs & Outputs,
  ) => boolean;
  /** The resources whose node `activeNode` is; none where it says nothing. */
  readonly placed: (state: Inputs & Outputs) => readonly string[];
  /** What is there now, in the shape of the state. Undefined when it is recognised as absent. */
  readonly read: (
    state: Inputs & Outputs,
  ) => Promise<(Inputs & Outputs) | undefined>;
  /**
   * Absent is success.
   *
   * @param undoes whether it is this process's own creation that is undone
   */
  readonly remove: (state: Inputs & Outputs, undoes?: boolean) => Promise<void>;
}

const isProperties = (value: unknown): value is Properties =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** A secret that turns out not to be given comes as null; what is no secret, Pulumi leaves out by itself. */
const withoutNothing = (given: Properties): Properties =>
  Object.fromEntries(Object.entries(given).filter(([, one]) => one !== null));

const capital = (word: string): string =>
  word.charAt(0).toUpperCase() + word.slice(1);

export function handlers<Inputs extends CommonInputs, Outputs>(
  kind: Kind<Inputs, Outputs>,
): Handlers {
  noteKind(kind);
  const outputsOf = (state: Properties): Properties =>
    Object.fromEntries(
      Object.entries(state).filter(
        ([name]) => !(kind.inputNames as readonly string[]).includes(name),
      ),
    );

  const changed = (olds: Properties, news: Properties): string[] =>
    changedInputs(kind, olds, news);

  /** Brings the configuration to the inputs, and a member to its group where Pulumi does not ask about that any more. */
  const brought = async (
    inputs: Inputs,
    previous?: Inputs & Outputs,
  ): Promise<Applied<Outputs>> => {
    const made = await kind.apply(inputs, previous);
    if (previous && "group" in previous && !("group" in inputs))
      await leaveAbandonedGroup(
        clusterOf(inputs.connection),
        inputs.resourceId,
      );
    const isStaged =
      made.isStaged === true &&
      !(await takenUp(clusterOf(inputs.connection), inputs));
    return { ...made, isStaged };
  };

  /** What the state says of a member that nobody starts in this run, since only what a person named is changed. */
  const leftWaiting = (member: Member): Properties => {
    const { resourceId, group } = member;
    if (group === undefined) {
      if (!isPartOnly()) return {};
      warn(
        resourceId,
        `waits, stopped, for the constraints that the program puts on it. If these are not among the targets of this run, the next ` +
          `"pulumi up" without targets starts it.`,
      );
      return { [incomplete]: true };
    }
    const isIncluded = isGroupInRun(group, urnOf(member));
    if (isIncluded) return {};
    warn(
      resourceId,
      isIncluded === false
        ? `waits, stopped: its group ${group} is not among the targets of this run. The next "pulumi up" without targets starts it.`
        : `waits, stopped, for its group ${group}. If this run leaves the group out, the next "pulumi up" without targets starts it.`,
    );
    return { [incomplete]: true };
  };

  /**
   * Whether what does not start is as it was found: then it is taken over all the same, and the person is told.
   *
   * @param down what ran nowhere before
   */
  const isAsFound = async (
    { connection, resourceId }: Inputs,
    down: readonly string[],
    error: unknown,
  ): Promise<boolean> => {
    const isOutcome =
      error instanceof PacemakerError &&
      ["cluster", "timeout"].includes(error.kind);
    if (!isOutcome || down.length === 0) return false;
    const still = downOf(await observe(clusterOf(connection)), resourceId);
    if (still.length === 0 || !still.every((one) => down.includes(one)))
      return false;
    warn(
      resourceId,
      `is taken over as it is: ${still.join(", ")} did not run before either.\n${error.message}`,
    );
    return true;
  };

  /** @param down of what somebody else had made: what ran nowhere before */
  const settled = async (
    inputs: Inputs,
    { outputs, isStaged }: Applied<Outputs>,
    undo: (() => Promise<string>) | undefined,
    down: readonly string[] = [],
  ): Promise<Properties> => {
    const made = {
      ...inputs,
      ...outputs,
      ...waitsOf(clusterOf(inputs.connection), kind.name, inputs as Properties),
    };
    try {
      return plain({
        ...made,
        ...(isStaged ? leftWaiting(inputs) : await kind.settle(inputs)),
      });
    } catch (error) {
      if (await isAsFound(inputs, down, error)) return plain(made);
      if (inputs.rollback !== true || !undo)
        throw asPartial({ ...inputs, ...outputs }, messageOf(error));
      let outcome: string;
      try {
        outcome = await toItsEnd(undo);
      } catch (second) {
        throw asPartial(
          { ...inputs, ...outputs },
          `${messageOf(error)}\nUndoing the change failed as well: ${messageOf(second)}`,
        );
      }
      throw quiet(
        `${messageOf(error)}\nrollback: ${inputs.resourceId} is ${outcome}; nothing else was undone.`,
      );
    }
  };

  /** What others may know it by. */
  const namesOf = (inputs: Inputs): string[] => [
    inputs.resourceId,
    ...(kind.claims?.(inputs) ?? []),
  ];

  const isWaitedFor = (news: Properties): boolean =>
    !holdsUnknown(news) &&
    (isBereft(
      clusterOf(news.connection as Connection),
      namesOf(news as unknown as Inputs),
    ) ||
      kind.isWaitedFor?.(news as unknown as Inputs) === true);

  const examined = (
    news: Properties,
    previous: Properties,
  ): Promise<PacemakerError | undefined> => {
    const inputs = news as unknown as Inputs;
    const cluster = clusterOf(inputs.connection);
    const examine = () =>
      forgivingWhatComes(cluster, kind.name, news, () =>
        kind.examine(
          inputs,
          (Object.keys(previous).length > 0 ? previous : replacedBy(news)) as
            Inputs | undefined,
        ),
      );
    const looked = whyForbidden(cluster, examine, boundOf(kind.examineSeconds));
    noteLook(cluster, inputs as CommonInputs & { group?: unknown }, looked);
    return looked;
  };

  const noteWaiting = (inputs: Properties): void => {
    if (holdsUnknown(inputs)) return;
    const declared = inputs as unknown as Inputs;
    noteDeclared(clusterOf(declared.connection), kind.name, declared);
  };

  /** Why another resource of the program forbids it, if one does. */
  const alreadyDeclared = (inputs: Properties): PacemakerError | undefined => {
    if (!kind.claims || holdsUnknown(inputs)) return undefined;
    const declared = inputs as unknown as Inputs;
    const found = claim(
      clusterOf(declared.connection),
      `${kind.name} ${declared.resourceId}`,
      kind.claims(declared),
    );
    return (
      found &&
      new PacemakerError(
        "validation",
        `${declared.resourceId}: ${found.claimed} is declared by ${found.by.split(" ").at(-1)} too, and each would undo ` +
          `the other. Declare it once.`,
      )
    );
  };

  /** Why it cannot have its id, where another resource of the program has it. */
  const alreadyNamed = (
    { connection, resourceId: id }: Properties,
    called: unknown,
  ): PacemakerError | undefined => {
    if (typeof called !== "string" || holdsUnknown([connection, id]))
      return undefined;
    const own = `${capital(kind.name)} ${called}`;
    const by = claimId(
      clusterOf(connection as Connection),
      own,
      uniqueId(kind, id),
    );
    return by === undefined
      ? undefined
      : new PacemakerError(
          "validation",
          `${String(id)}: two resources of this program have this id, ${[own, by].sort().join(" and ")}, and each would undo ` +
            `the other. Give one of them another resourceId, or take one away.`,
        );
  };

  /** Why it cannot stand in a clone of the program, or be the clone. What stands so already is left. */
  const notToBeCloned = (
    inputs: Properties,
    previous: Properties,
  ): PacemakerError | undefined => {
    const isAsBefore = ["resourceId", "resource", "members"].every((name) =>
      isDeepStrictEqual(inputs[name], previous[name]),
    );
    if (isAsBefore || holdsUnknown(inputs)) return undefined;
    return unfitForClone(
      clusterOf(inputs.connection as Connection),
      String(inputs.resourceId),
    );
  };

  const noteRest = (
    olds: Properties,
    news: Properties,
    isChanged: boolean,
  ): void => {
    const [previous, inputs] = [olds, withoutProvider(news)] as unknown as [
      Inputs & Outputs,
      Inputs,
    ];
    noteResting(
      clusterOf(inputs.connection),
      inputs.resourceId,
      isChanged
        ? undefined
        : {
            named: Array.isArray(news.members)
              ? (news.members as string[])
              : putOn(kind.name, news),
            takeUp: () => kind.apply(inputs, previous),
          },
    );
  };

  /** The change of it, for those who wait for it to begin. */
  const changeOf = ({
    connection,
    resourceId,
  }: Properties | Inputs): [Cluster, string] => [
    clusterOf(connection as Connection),
    `${kind.name} ${String(resourceId)}`,
  ];

  /** Whether this run has seen that the resource is elsewhere than its outputs say. */
  const isStale = (state: Properties): boolean => {
    const resources = kind.placed(state as unknown as Inputs & Outputs);
    if (resources.length === 0) return false;
    return hasMoved(clusterOf(state.connection as Connection), {
      id: String(state.resourceId),
      resources,
      node: state.activeNode as string | undefined,
    });
  };

  const asPartial = (inputs: Inputs, message: string): Error =>
    partial(
      inputs.resourceId,
      {
        ...inputs,
        [incomplete]: true,
        // Of a failed call Pulumi stores just these, and could not find the provider again.
        __provider: providerText(kind.name),
      },
      message,
    );

  return told(
    askedAboutAll(kind.name, {
      async check(olds, given) {
        const tooDeep = jumpHostRefusal(given.connection);
        if (tooDeep) return tooDeep;
        const news = withoutNothing(
          Object.fromEntries(
            Object.entries(given).filter(([name]) => !name.startsWith("__")),
          ),
        );
        if (isProperties(news.connection))
          news.connection = withoutNothing(news.connection);
        const inputs = kind.normalise(news);
        // What stands in the state has been checked: where nothing changes, there is nothing to do.
        const previous = withoutProvider(olds ?? {});
        delete previous.__kept;
        const checked = { ...inputs, ...keptIn(given) };
        const isNew = Object.keys(previous).length === 0;
        const isRenewed =
          isNew && isAskedToReplace(kind.name, declaredUrn(given));
        const isSame = isDeepStrictEqual(inputs, previous);
        const failures = isSame
          ? []
          : failuresOf(kind.schema, inputs).map(marked);
        if (failures.length === 0 && !holdsUnknown(inputs.connection)) {
          const cluster = clusterOf(inputs.connection as Connection);
          const { __groups: groups, __replaceOn: replaceOn } = given;
          noteOfProgram(cluster, given);
          markChecked(
            inputs as unknown as Inputs,
            given,
            uniqueId(kind, inputs.resourceId),
          );
          if (typeof replaceOn === "string")
            noteReplaceOn(
              inputs,
              uniqueId(kind, inputs.resourceId),
              said<string[]>(replaceOn),
            );
          noteWaiting(inputs);
          // What is deleted in this run comes with the connection of the state.
          if (!isNew && !holdsUnknown([previous.connection, inputs.resourceId]))
            noteOwn(clusterOf(previous.connection as Connection), [
              String(inputs.resourceId),
            ]);
          if (typeof groups === "string" && !holdsUnknown(inputs))
            await tellWithoutGroup(
              cluster,
              inputs as unknown as Member,
              said<string[]>(groups),
            );
          if (
            typeof given.__order === "string" &&
            !holdsUnknown([given.__order, inputs.group])
          )
            recordMemberOrder(
              cluster,
              String(inputs.group),
              said<string[]>(given.__order),
            );
          if (isRenewed) noteReplaced(inputs, inputs);
          else if (isNew) noteAskedAsNew(inputs);
        }
        const claimed =
          failures.length === 0
            ? (alreadyNamed(inputs, given.__called) ??
              alreadyDeclared(inputs) ??
              notToBeCloned(inputs, previous) ??
              (await wrongRule(kind.name, inputs, previous)) ??
              (await unknownNodes(kind, inputs, previous)))
            : undefined;
        if (claimed)
          failures.push({ property: "", reason: messageOf(claimed) });
        if (isSame) return { inputs: checked, failures };
        const isToBeLookedAt =
          failures.length === 0 &&
          !holdsUnknown(inputs) &&
          touchesCluster(changed(previous, inputs));
        const refused = isToBeLookedAt
          ? await examined(inputs, previous)
          : undefined;
        if (isToBeLookedAt && !refused) expectChange(...changeOf(inputs));
        return {
          inputs: checked,
          failures: refused
            ? [{ property: "", reason: messageOf(refused) }]
            : failures,
        };
      },

      async diff(_id, olds, news) {
        const changes = changed(olds, news);
        const replaces = changes.filter(
          (name) =>
            (identity.includes(name) ||
              isReplacedOn(
                olds,
                news,
                uniqueId(kind, news.resourceId),
                name,
              )) &&
            !holdsUnknown(news[name]),
        );
        if (replaces.length > 0 && !holdsUnknown(news.connection))
          noteReplaced(withoutProvider(olds), news);
        // An earlier run may have made it of what has another name in the state, and not have got to deleting that.
        else if (!holdsUnknown([news.connection, news.resourceId]))
          noteOwner(
            news as unknown as Inputs,
            news,
            uniqueId(kind, news.resourceId),
          );
        const isOutdated =
          (await noteStranded(olds, news)) ||
          (!holdsUnknown(news) &&
            kind.isRecordOutdated?.(
              news as unknown as Inputs,
              olds as unknown as Inputs & Outputs,
            ) === true);
        const hasWork = isUnfinished(kind, olds) || touchesCluster(changes);
        if (isForCommand()) tellChanged(changes, olds, news);
        const isHeard = !previewWasSeen() && !isForCommand();
        // Of what is not known yet, nothing can be foreseen.
        if (
          hasWork &&
          !holdsUnknown(news) &&
          isHeard &&
          !isOfRefresh(news.connection as Connection)
        )
          await kind.foretell(
            withoutProvider(news) as unknown as Inputs,
            withoutProvider(olds) as unknown as Inputs & Outputs,
            replaces.length > 0,
          );
        // Where the inputs are the same, nobody has looked yet at what is left to do.
        const isLeftToDo =
          hasWork && !touchesCluster(changes) && ofFiles.includes(kind.name);
        if (isLeftToDo && !holdsUnknown(news) && !previewWasSeen()) {
          const refused = await examined(
            withoutProvider(news),
            withoutProvider(olds),
          );
          if (refused) throw quiet(messageOf(refused));
        }
        if (isHeard && !holdsUnknown(olds))
          await kind.remind?.(
            withoutProvider(olds) as unknown as Inputs & Outputs,
            hasWork || isPreviewAlone(),
          );
        // Nobody is asked for that alone in an update that changes nothing.
        if (isHeard && !holdsUnknown(olds) && (hasWork || isPreviewAlone()))
          await tellFindings(olds as unknown as CommonInputs);
        const isChanged =
          changes.length > 0 ||
          isOutdated ||
          // The plugin has made it: Pulumi finds the dynamic provider by the state, and could not delete it.
          (news.__provider !== undefined && olds.__provider === undefined) ||
          isUnfinished(kind, olds) ||
          isWaitedFor(news) ||
          hasKeptChanged(olds, news);
        // A stale activeNode is not a change: a failover after `preview --save-plan` would make Pulumi reject the plan.
        if (
          !isChanged &&
          isStale(olds) &&
          !isOfRefresh(news.connection as Connection)
        )
          warn(
            String(olds.resourceId),
            `its output activeNode is out of date. "pulumi refresh" updates it.`,
          );
        if (!isChanged && isHeard) warnOfUnrecordedKept(olds, news);
        if (kind.isWaitedFor && !holdsUnknown(news))
          noteRest(withoutProvider(olds), news, isChanged);
        return {
          changes: isChanged,
          replaces,
          // Ids are unique in a cluster: the old one must be gone before the new one can be made.
          deleteBeforeReplace: true,
        };
      },

      create: atBoundary(async (news) => {
        const inputs = withoutProvider(news) as unknown as Inputs;
        changeBegins(...changeOf(inputs));
        noteMade(inputs);
        noteOwn(clusterOf(inputs.connection), [inputs.resourceId]);
        // What takes the place of something was looked at before that went.
        if (!replacedBy(news)) await refuseBeyond(kind.name, { inputs });
        const cluster = clusterOf(inputs.connection);
        // What is to be changed at once is to run as well. Files are brought also where Pacemaker runs nowhere.
        const down =
          (inputs as Properties).adopt === "update" ||
          ofFiles.includes(kind.name)
            ? []
            : downOf(await observeShared(cluster), inputs.resourceId);
        const applied = await toItsEnd(() => brought(inputs)).catch(
          (error: unknown) => {
            // What Pulumi does not know of, no destroy takes away.
            throw hasMade(clusterOf(inputs.connection), inputs.resourceId)
              ? asPartial(inputs, messageOf(error))
              : error;
          },
        );
        noteOwner(inputs, news, uniqueId(kind, inputs.resourceId));
        const undo = async (): Promise<string> => {
          noteUnmade(clusterOf(inputs.connection), inputs.resourceId);
          noteGone(clusterOf(inputs.connection), inputs.resourceId);
          const made = { ...inputs, ...applied.outputs };
          await kind.remove(made as Inputs & Outputs, true);
          return "no longer in the cluster";
        };
        return {
          id: inputs.resourceId,
          // What somebody else had made is not removed.
          outs: await settled(
            inputs,
            applied,
            applied.existed ? undefined : undo,
            applied.existed ? down : [],
          ),
        };
      }),

      update: atBoundary(async (_id, olds, news) => {
        const inputs = withoutProvider(news) as unknown as Inputs;
        changeBegins(...changeOf(inputs));
        const previous = withoutProvider(olds);
        await releaseDroppedHolds(previous, news);
        const isDone = !isUnfinished(kind, previous) && !isWaitedFor(news);
        if (!touchesCluster(changed(previous, news)) && isDone) {
          const outputs: Properties = {
            ...outputsOf(previous),
            ...kind.record?.(inputs, previous as unknown as Inputs & Outputs),
          };
          if (isStale({ ...previous, ...inputs })) {
            const state = { ...previous, ...inputs } as unknown as Inputs &
              Outputs;
            const found = (await kind.read(state)) as Properties | undefined;
            outputs.activeNode = found?.activeNode;
          }
          delete outputs.waits;
          const waits = waitsOf(clusterOf(inputs.connection), kind.name, news);
          return { outs: plain({ ...outputs, ...inputs, ...waits }) };
        }
        const state = previous as unknown as Inputs & Outputs;
        await refuseBeyond(kind.name, { inputs, previous });
        const cluster = clusterOf(inputs.connection);
        const count = pushCount(cluster);
        const applied = await toItsEnd(() => brought(inputs, state)).catch(
          (error: unknown) => {
            // Half of it may be done: the next update goes on, or takes that back where the program is as before.
            throw pushCount(cluster) === count && !isHalfDone(error)
              ? error
              : asPartial(state, messageOf(error));
          },
        );
        noteWhole(cluster, namesOf(inputs));
        const undo = async (): Promise<string> => {
          const made = { ...inputs, ...applied.outputs };
          await kind.apply(state, made as Inputs & Outputs);
          await kind.settle(state);
          return "as it was before";
        };
        // Where the last outcome was not reached either, there is nothing good to go back to.
        return {
          outs: await settled(
            inputs,
            applied,
            previous[incomplete] === true ? undefined : undo,
          ),
        };
      }),

      read: atBoundary(async (id, props) => {
        const state = withoutProvider(props);
        const found = await kind.read(state as unknown as Inputs & Outputs);
        if (found === undefined) return {};
        const outs = plain({ ...state, ...found });
        const inputs = Object.fromEntries(
          kind.inputNames
            .filter((name) => outs[name] !== undefined)
            .map((name) => [name, outs[name]]),
        );
        return { id, props: outs, inputs };
      }),

      delete: atBoundary(async (_id, props) => {
        const given = withoutProvider(props);
        given.connection = connectionNow(given.connection as Connection);
        const state = given as unknown as Inputs & Outputs;
        if (isRenamed(state, props, uniqueId(kind, state.resourceId))) return;
        const cluster = clusterOf(state.connection);
        await whileDeleted(
          cluster,
          uniqueId(kind, state.resourceId),
          async () => {
            const next = replacementOf(state) ?? askedAsNew(state);
            await refuseBeyond(
              kind.name,
              next
                ? { inputs: next, replaced: state }
                : { inputs: state, isGone: true },
            );
            if (next?.resourceId === state.resourceId)
              noteReturning(cluster, state.resourceId);
            if (next) holdDependentsOnReplace(cluster, given, next);
            noteUnmade(cluster, state.resourceId);
            await toItsEnd(() => kind.remove(state));
          },
        );
      }),
    }),
  );
}
