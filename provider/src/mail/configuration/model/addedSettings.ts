/** The parameters that the package adds to main.cf, unless the program or the node says otherwise. */
import { debian } from "../../../common/distributions";
import { contentDigest } from "../../../pacemaker/model/files";
import { parseServiceOverrides } from "./masterCf";
import { refusalTablePaths, refusalTables } from "./refusals";

export interface SettingsOfNode {
  readonly folder: string;
  /** The parameters of main.cf, with the declared ones. */
  readonly main: ReadonlyMap<string, string>;
  /** The lines of master.cf, by "service/type". */
  readonly master: ReadonlyMap<string, string>;
  /** The parameters that the program declares, also those that it sets to null. */
  readonly declared: readonly string[];
  /** The paths of the files that the program declares. */
  readonly declaredPaths: readonly string[];
  /** Whether the node has the self-signed certificate of Debian's package ssl-cert. */
  readonly hasSnakeoil: boolean;
  /** False if the caller writes no files, and so can add no setting that needs the tables. Default true. */
  readonly mayHaveTables?: boolean;
}

interface AddedSetting {
  /** What it does, as the end of a sentence. */
  readonly purpose: string;
  readonly values: Readonly<Record<string, string>>;
  /** Other parameters that decide the same. The values would override them, in main.cf and in any service. */
  readonly rivals: readonly string[];
  readonly isPossible?: (node: SettingsOfNode) => boolean;
  /** Whether the values name the tables of this package. No user has written such a value, so it can be taken back. */
  readonly usesTables?: true;
}

const certificateParameters = ["chain_files", "cert_file", "eccert_file", "dcert_file"].map(
  (end) => `smtpd_tls_${end}`,
);
const formerServerSwitches = ["smtpd_use_tls", "smtpd_enforce_tls"];

const hasTlsManager = ({ master }: SettingsOfNode): boolean => master.has("tlsmgr/unix");

/** A certificate that only the node names may be missing, and Postfix would then offer STARTTLS and fail. */
function hasCertificate({ main, declaredPaths, hasSnakeoil }: SettingsOfNode): boolean {
  const present = [...declaredPaths, ...(hasSnakeoil ? [debian.placeholder.certificate] : [])];
  return certificateParameters.some((name) =>
    (main.get(name) ?? "").split(/[\s,]+/).some((one) => present.includes(one)),
  );
}

function listAddedSettings(folder: string): AddedSetting[] {
  const { anyServer, namedServers } = refusalTablePaths(folder);
  const keeping = {
    purpose: "so that mail stays queued if a fixed next hop refuses the node",
    rivals: ["default_delivery_status_filter"],
    usesTables: true,
  } as const;
  const offersTls = "so that clients can use STARTTLS";
  return [
    // With a relayhost, no mail goes by the MX records of its recipient. LMTP never does.
    {
      ...keeping,
      values: { smtp_delivery_status_filter: `\${relayhost?{regexp:${anyServer}}:{regexp:${namedServers}}}` },
    },
    { ...keeping, values: { lmtp_delivery_status_filter: `regexp:${anyServer}` } },
    {
      purpose: "so that mail leaves encrypted wherever the next hop allows it",
      values: { smtp_tls_security_level: "may" },
      rivals: ["smtp_use_tls", "smtp_enforce_tls", "smtp_tls_per_site"],
      isPossible: hasTlsManager,
    },
    {
      purpose: offersTls,
      values: { smtpd_tls_security_level: "may" },
      rivals: formerServerSwitches,
      isPossible: (node) => hasTlsManager(node) && hasCertificate(node),
    },
    {
      purpose: offersTls,
      values: {
        smtpd_tls_cert_file: debian.placeholder.certificate,
        smtpd_tls_key_file: debian.placeholder.key,
        smtpd_tls_security_level: "may",
      },
      rivals: [...formerServerSwitches, ...certificateParameters.filter((name) => name !== "smtpd_tls_cert_file")],
      isPossible: (node) => hasTlsManager(node) && node.hasSnakeoil,
    },
  ];
}

export interface Additions {
  /** The changes of main.cf. Null takes back a value of the package that would now override the user's. */
  readonly changes: Readonly<Record<string, string | null>>;
  /** For each setting that main.cf lacks so far: its lines, and what they do. */
  readonly descriptions: readonly string[];
  /** Whether main.cf will name the tables of `refusalTables`. */
  readonly needsTables: boolean;
}

export function planAdditions(node: SettingsOfNode): Additions {
  const { main, declared } = node;
  const options = [...node.master.values()].flatMap((line) => [...parseServiceOverrides(line).keys()]);
  const isSet = (name: string): boolean => main.has(name) || declared.includes(name);
  const changes: Record<string, string | null> = {};
  const descriptions: string[] = [];
  let needsTables = false;
  for (const { purpose, values, rivals, isPossible, usesTables } of listAddedSettings(node.folder)) {
    if (usesTables && node.mayHaveTables === false) continue;
    const entries = Object.entries(values);
    const hasRival = rivals.some((name) => isSet(name) || options.includes(name));
    const isPresent = usesTables && entries.every(([name, value]) => main.get(name) === value);
    if (isPresent && hasRival && !entries.some(([name]) => declared.includes(name))) {
      for (const [name] of entries) changes[name] = null;
    } else if (isPresent) {
      needsTables = true;
    } else if (!hasRival && !entries.some(([name]) => isSet(name) || name in changes) && isPossible?.(node) !== false) {
      Object.assign(changes, values);
      descriptions.push(`${entries.map((entry) => entry.join(" = ")).join(" and ")}, ${purpose}`);
      needsTables ||= usesTables === true;
    }
  }
  return { changes, descriptions, needsTables };
}

/** Whether the package has added the parameter with this value, so that a program must not declare it. */
export const namesOwnTables = (folder: string, name: string, value: string): boolean =>
  listAddedSettings(folder).some(({ values, usesTables }) => usesTables && values[name] === value);

/** Returns a value that changes when a release adds other settings or tables. */
export const addedSettingsRevision = (): string =>
  contentDigest(JSON.stringify([listAddedSettings(""), refusalTables("", [])])).slice(0, 12);
