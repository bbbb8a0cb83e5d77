/**
 * Keeps two clusters of one name from sharing a quorum device. corosync-qnetd tells its clusters apart by name alone, and
 * knows only those that are connected. So a file on its host records whose name it is.
 */
import { runAction, toBase64, type Machine } from "../setup/scripts";
import { PacemakerError } from "../../common/errors";
import { devicePackage, reachFormerDevice, type Survey } from "./survey";

interface DeviceUsers {
  /** The URN in base64, a space, and the digest of corosync's key. Empty if the name is not claimed. */
  readonly claim: string;
  /** The addresses of the nodes that are connected under the name. */
  readonly clients: readonly string[];
}

const claimFile = (clusterName: string): string => `/var/lib/pulumi-pacemaker/qnetd/${clusterName}`;

async function readUsers({ spec }: Survey, device: Pick<Machine, "host">): Promise<DeviceUsers> {
  const lines = (await runAction(device, ["device-users", spec.clusterName])).split("\n");
  const all = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1));
  // A socket for IPv6 reports an IPv4 client with a prefix.
  return { claim: all("claim")[0] ?? "", clients: all("client").map((one) => one.replace(/^::ffff:(?=\d+\.)/, "")) };
}

/** Returns the machines that have this cluster's configuration. */
const ownMachines = ({ members, leftovers, machines }: Survey): Machine[] =>
  [...members.keys(), ...leftovers].map((host) => machines.get(host)!);

/** The URN changes if the resource is renamed, and the key if an interrupted formation starts again. */
function isOwnClaim(survey: Survey, claim: string): boolean {
  const [urn, keyDigest] = claim.split(" ");
  return (
    urn === toBase64(survey.urn) ||
    ownMachines(survey).some(({ facts }) => facts.keyDigest !== "" && facts.keyDigest === keyDigest)
  );
}

/** @throws PacemakerError (conflict) if another cluster uses the device under this cluster's name. */
export async function checkDeviceIsFree(survey: Survey, device: Machine): Promise<void> {
  assertFree(survey, device, await readUsers(survey, device));
}

function assertFree(survey: Survey, { host }: Machine, { claim, clients }: DeviceUsers): void {
  const { clusterName } = survey.spec;
  const refusal = (evidence: string, more = ""): PacemakerError =>
    new PacemakerError(
      "conflict",
      `${host.address}: the quorum device serves another cluster named ${clusterName}: ${evidence}. It tells clusters apart by name alone, ` +
        `so one would take the other's vote. Use another device, or give a new cluster a clusterName of its own, such as one with the stack's name.${more}`,
      host.address,
    );
  if (claim !== "" && !isOwnClaim(survey, claim))
    throw refusal(
      `that of ${Buffer.from(claim.split(" ")[0]!, "base64").toString()}`,
      ` If that cluster no longer uses the device, run "rm ${claimFile(clusterName)}" on ${host.address}.`,
    );
  const own = ownMachines(survey).map(({ facts }) => facts);
  const unknown = clients.filter((client) => !own.some(({ addresses }) => addresses.includes(client)));
  // Behind NAT, the device sees a node at an address that the node does not have.
  const unseen = own.filter(
    ({ activeUnits, addresses }) => activeUnits.has(devicePackage) && !clients.some((one) => addresses.includes(one)),
  );
  if (unknown.length > unseen.length) throw refusal(`it is connected from ${unknown.join(", ")}`);
}

/**
 * Records that the name on the device belongs to this cluster.
 *
 * @param node a node of the cluster, inspected after its formation
 * @param isConnected whether the cluster has the device's vote already. Another cluster's claim is then left as it is.
 */
export async function claimDevice(survey: Survey, device: Machine, node: Machine, isConnected: boolean): Promise<void> {
  const { claim } = await readUsers(survey, device);
  const wanted = `${toBase64(survey.urn)} ${node.facts.keyDigest}`;
  if (claim === wanted || (isConnected && claim !== "" && !isOwnClaim(survey, claim))) return;
  assertFree(survey, device, { claim, clients: [] });
  await runAction(device, ["claim-device", survey.spec.clusterName, claim, wanted]);
}

/** Frees the cluster's name on the device that the program declared before, if it now declares none or another. */
export async function releaseFormerDevice(survey: Survey): Promise<void> {
  const { session, spec, formerSpec } = survey;
  const { clusterName } = spec;
  const former = formerSpec?.quorumDevice;
  if (!former || former.connection.hosts[0] === spec.quorumDevice?.connection.hosts[0]) return;
  const host = await reachFormerDevice(survey, former);
  if (host instanceof PacemakerError)
    return session.reporter.warn(
      clusterName,
      `the former quorum device cannot be reached. Before another cluster of this name can use it, run "rm -f ${claimFile(clusterName)}" there.\n${host.message}`,
    );
  const { claim } = await readUsers(survey, { host });
  if (isOwnClaim(survey, claim)) await runAction({ host }, ["claim-device", clusterName, claim, ""]);
}
