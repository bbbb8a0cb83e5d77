/** Gives the Postfix that a Cluster installs the TLS settings and the certificate that Debian 13 leaves out. */
import { allFinished, execScript, outputOf, type Machine } from "../../machines/setup/scripts";
import { debian } from "../../common/distributions";
import { revisionFolder } from "../../pacemaker/model/files";
import { planAdditions, type Additions } from "./model/addedSettings";
import { defaultPostfixInstance, postfixConfigFolder } from "../model/instance";
import { parseMainCf } from "./model/mainCf";
import { parseMasterCf } from "./model/masterCf";
import { reloadCommand } from "./model/reload";
import { isOwnCluster, type Survey } from "../../machines/formation/survey";

const folder = postfixConfigFolder(defaultPostfixInstance);
const { certificate, key } = debian.placeholder;

const installsPostfix = (survey: Survey): boolean =>
  isOwnCluster(survey) && survey.spec.packages?.includes("postfix") === true;

async function run({ host }: Machine, action: "read" | "certify"): Promise<string> {
  const args = [action, folder, certificate, key, revisionFolder];
  const result = await execScript(host, "postfix.sh", args, { reads: action === "read", timeoutSeconds: 60 });
  return outputOf(host, `${action} Postfix`, result);
}

async function planOn(machine: Machine): Promise<Partial<Additions> & { needsCertificate: boolean }> {
  const [snakeoil, main = "", master] = (await run(machine, "read")).split("\0");
  const needsCertificate = snakeoil === "missing";
  if (master === undefined) return { needsCertificate };
  const node = { folder, main: parseMainCf(main), master: parseMasterCf(master), declared: [], declaredPaths: [] };
  return { ...planAdditions({ ...node, hasSnakeoil: snakeoil !== "", mayHaveTables: false }), needsCertificate };
}

/** Returns the ends of sentences that start with "this change will". */
export async function describePostfixSettings(
  survey: Survey,
  machines: Iterable<Machine>,
  installs: ReadonlyMap<Machine, readonly string[]>,
): Promise<string[]> {
  if (!installsPostfix(survey)) return [];
  const describe = async (machine: Machine): Promise<string[]> => {
    const { address } = machine.host;
    if (installs.get(machine)?.includes("postfix"))
      return [`give Postfix on ${address} the TLS level "may" in both directions, with a self-signed certificate`];
    const { needsCertificate, descriptions = [] } = await planOn(machine);
    return [
      ...(needsCertificate ? [`make the self-signed certificate ${certificate} on ${address}`] : []),
      ...descriptions.map((text) => `add to ${folder}/main.cf on ${address}: ${text}`),
    ];
  };
  return (await allFinished([...machines].map(describe))).flat();
}

export async function addPostfixSettings(survey: Survey, machines: Iterable<Machine>): Promise<void> {
  if (!installsPostfix(survey)) return;
  const addOn = async (machine: Machine): Promise<void> => {
    const { host } = machine;
    const { needsCertificate, changes = {} } = await planOn(machine);
    if (needsCertificate) await run(machine, "certify");
    const lines = Object.entries(changes).map((entry) => entry.join(" = "));
    if (lines.length === 0) return;
    const edit = ["/usr/sbin/postconf", "-c", folder, "-e", ...lines];
    for (const argv of [edit, reloadCommand(defaultPostfixInstance, false, host)])
      outputOf(host, "add Postfix's TLS settings", await host.exec(argv, { rights: "root" }));
  };
  await allFinished([...machines].map(addOn));
}
