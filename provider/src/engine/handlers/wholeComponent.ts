/**
 * Refuses a new component as a whole. Without a preview, Pulumi checks and creates its parts one by one. One part could
 * then adopt its object, or overwrite its files, before another one is refused, and a destroy would delete that object.
 * So the first `check` of a part checks all of them, as a preview would. It also does so if somebody serves at the
 * component's address already, or if a part expects a refusal, even after a preview, which cannot ask a cluster that the
 * same update forms.
 */
import { observeShared } from "../../pacemaker/cib/cibReader";
import { haveCommonHost, type Connection } from "../../common/connection";
import { componentInfoOf, encodeManifest, partsOf, type ComponentInfo, type ComponentPart } from "../manifest/codec";
import type { Properties } from "../manifest/inputs";
import type { Cib } from "../../pacemaker/model/cib";
import type { StoredResource } from "../pulumi/storedResources";
import type { Deployment } from "../lifecycle/deployment";
import { toCheckFailure, withoutHiddenInputs } from "../lifecycle/boundary";
import { asInputs, sessionIfKnown, type HandlerContext } from "../lifecycle/context";
import { isAddressInUse } from "../lifecycle/floatingAddress";
import type { ClusterSession } from "../session/clusterSession";
import type { ResourceType } from "../lifecycle/resourceType";
import type { CheckFailure } from "../lifecycle/schema";

/** Runs the ordinary `check` of a new resource in the context's deployment. */
type CheckNew = (context: HandlerContext, news: Properties) => Promise<{ failures: CheckFailure[] }>;

const failedInputs = toCheckFailure({
  property: "",
  reason: "it was not created, because an input of its component has failed. Correct the program's other error.",
});

/** Returns the failures of the first refused part, if the checked resource is a part of a component that is being created. */
export async function findComponentFailures(
  { deployment }: HandlerContext,
  olds: Properties,
  news: Properties,
  checkNew: CheckNew,
): Promise<CheckFailure[]> {
  const component = componentInfoOf(news);
  const { pulumi, componentFailures } = deployment;
  // A targeted run may leave out the part that would be refused.
  if (!component || pulumi.isTargeted()) return [];
  const isNew = Object.keys(withoutHiddenInputs(olds)).length === 0;
  const failures =
    componentFailures.get(component.urn) ??
    (isNew ? checkIfAdopting(deployment, component, checkNew) : Promise.resolve([]));
  componentFailures.set(component.urn, failures);
  return failures;
}

async function checkIfAdopting(
  deployment: Deployment,
  component: ComponentInfo,
  checkNew: CheckNew,
): Promise<CheckFailure[]> {
  const parts = partsOf(component);
  const isPreviewed = deployment.pulumi.previewWasShown();
  if (!parts[0]) return component.hasFailed && !isPreviewed ? [failedInputs] : [];
  const session = deployment.session(connectionOf(parts[0]));
  for (const { type, inputs } of parts) {
    const address = deployment.resourceTypes.get(type)!.networkAddress?.(inputs);
    if (address) session.program.componentAddresses.set(String(inputs.resourceId), address);
  }
  // The checks and the creates of the parts report a cluster that does not answer.
  const observation = session.nodes.isReached ? await observeShared(session).catch(() => undefined) : undefined;
  if (!observation) return [];
  const isAdopting = !isPreviewed && parts.some((part) => isInCluster(deployment, observation.cib, part));
  if (!isAdopting && !(await mayBeRefused(deployment, session, parts))) return [];
  // A new part does not mean a new component: an update may add one, or create one again that an operator has deleted.
  const stored = await deployment.pulumi.storedResources();
  if (stored?.some((resource) => parts.some((part) => isStoredAs(resource, part)))) return [];
  if (component.hasFailed) return [failedInputs];

  const scratch = deployment.scratchPreview();
  // With the count, the last check simulates all parts. Only `maxDisruption` can be refused by that.
  const isSimulated = component.isComplete && parts.some(({ inputs }) => inputs.maxDisruption !== undefined);
  for (const part of parts) {
    const { urn, inputs, secretPaths, manifest = encodeManifest({ isPartial: true }) } = part;
    const type: ResourceType = scratch.resourceTypes.get(part.type)!;
    const __resource = { secretPaths, ...(isSimulated && { resourceCount: parts.length }) };
    // Nobody would see the previews of single changes.
    const session = sessionIfKnown(scratch, inputs);
    if (session) session.previewsWholeProgram = true;
    const { failures } = await checkNew(
      { deployment: scratch, type, urn },
      { ...inputs, __manifest: manifest, __resource },
    );
    if (failures.length > 0) return failures;
  }
  return [];
}

/** Whether a node or another machine has an address of the parts, or a part of an update expects a refusal. */
async function mayBeRefused(
  { resourceTypes, pulumi }: Deployment,
  session: ClusterSession,
  parts: readonly ComponentPart[],
): Promise<boolean> {
  const addresses = parts.flatMap(({ type, inputs }) => resourceTypes.get(type)!.networkAddress?.(inputs) ?? []);
  const questions = [
    ...addresses.map((address) => isAddressInUse(session, address)),
    ...(pulumi.engine?.isUpdating() ? parts : []).flatMap(
      ({ type, inputs }) => resourceTypes.get(type)!.mayRefuseComponent?.({ session, inputs: asInputs(inputs) }) ?? [],
    ),
  ];
  // The checks of the parts report nodes that cannot be asked.
  const answers = await Promise.all(questions.map((question) => question.catch(() => false)));
  return answers.includes(true);
}

/** Returns the connection as `check` stores it, so that both use one session. */
const connectionOf = ({ inputs }: ComponentPart): Connection =>
  Object.fromEntries(Object.entries(asInputs(inputs).connection).filter(([, value]) => value !== null)) as Connection;

/** Whether the CIB has the part's id, or another resource that uses what the part would manage. */
function isInCluster({ resourceTypes }: Deployment, cib: Cib, { type, inputs }: ComponentPart): boolean {
  return cib.ids.has(String(inputs.resourceId)) || resourceTypes.get(type)!.isUsedByCluster?.(cib, inputs) === true;
}

/** The URN differs if the component has an alias. Hosts that are secret cannot be compared, and count as the same. */
function isStoredAs({ urn, id, hosts }: StoredResource, part: ComponentPart): boolean {
  if (urn === part.urn) return true;
  return id === part.inputs.resourceId && (!hosts || haveCommonHost({ hosts }, { hosts: connectionOf(part).hosts }));
}
