/** What is read of a node's Postfix in order to compare it with that of other nodes. */
import type { TimeoutScale } from "../../../common/timeoutFactor";
import { revisionFolder } from "../../../pacemaker/model/files";
import { programOf } from "../../../node/program";
import { findConfigFolderCommand } from "../../model/instance";
import type { MainChanges } from "../../configuration/model/mainCf";
import type { MasterChanges } from "../../configuration/model/masterCf";
import type { Surroundings } from "./surroundings";
import { listParameters } from "../../configuration/model/textFormats";

/** The Postfix version, settings and referenced files of one node, as the module postfix.setup prints them. */
export interface PostfixSetup {
  readonly version: string;
  /** The node's own host names. Values that differ between nodes only in these names count as equal. */
  readonly names: readonly string[];
  /** The parameters that main.cf sets, as `postconf -n` prints them. */
  readonly main: Readonly<Record<string, string>>;
  /** All parameters, with their defaults and with references expanded. */
  readonly effective: Readonly<Record<string, string>>;
  /** The defaults that refer to other parameters, as `postconf -d` prints them. */
  readonly computedDefaults: Readonly<Record<string, string>>;
  /** The values of the parameters that name a file which has their value, such as /etc/mailname. */
  readonly indirect: Readonly<Record<string, string>>;
  /** The services as `postconf -M` prints them, keyed by "service/type". */
  readonly master: Readonly<Record<string, string>>;
  /** The tables and files that main.cf and master.cf name, and those that these name, by path. Null means missing. */
  readonly files: Readonly<Record<string, SetupFile | null>>;
  /** Why a file was not compared in full, keyed by its path. Each reason names the local user who controls the file. */
  readonly omissions?: Readonly<Record<string, string>>;
  /** What the configuration needs on the node, keyed by words such as "the package postfix-pcre". */
  readonly needs: Readonly<Record<string, { readonly setting: string; readonly isMet: boolean }>>;
  readonly surroundings?: Surroundings;
  /** Whether the node has the self-signed certificate of Debian's package ssl-cert. */
  readonly hasSnakeoil: boolean;
  /** The last rollout of each `PostfixConfiguration` of this instance. */
  readonly rollouts: readonly RecordedRollout[];
}

/**
 * Two files are the same if they have a digest in common. A file that the login may not read has none. A password can
 * be guessed from a digest, so digests are never shown.
 */
export interface SetupFile {
  readonly source?: readonly string[];
  /** The digests of the entries of the table that postmap or postalias has built. */
  readonly built?: readonly string[];
  /** The first certificate in the file, in PEM format. */
  readonly certificates?: readonly string[];
}

export interface RecordedRollout {
  /** The names of the `perNode` parameters. Null after a rollout by version 0.5.0, which did not record them. */
  readonly perNode: readonly string[] | null;
  /** Whether main.cf has not been written since. */
  readonly isMainUntouched: boolean;
}

/** What the program is going to change on one node. */
export interface PlannedSettings {
  readonly main: MainChanges;
  /** The fields of a service are on one line. */
  readonly master: MasterChanges;
  /** The texts of the declared files and maps, by path. */
  readonly files: Readonly<Record<string, string>>;
}

export interface SetupRequest {
  /** The node's name in the cluster, which may differ from its host name. */
  readonly node?: string;
  /** If given, the setup is the one that the node would have with these settings. The node is not changed. */
  readonly planned?: PlannedSettings | undefined;
  readonly scale?: TimeoutScale;
}

/** Returns the source of the Python program that prints a node's `PostfixSetup` as JSON. */
export function postfixSetupScript(instance: string, { node = "", planned, scale }: SetupRequest = {}): string {
  const request = {
    node,
    findFolder: findConfigFolderCommand(instance),
    records: `${revisionFolder}/postfixConfiguration-*`,
    listParameters,
    ...(planned ?? { main: {}, master: {}, files: {} }),
  };
  return programOf("postfix.setup", scale, [JSON.stringify(request)]);
}

/** The values of the parameters that the program declares with `perNode`, keyed by node name. */
export type PerNodeValues = ReadonlyMap<string, MainChanges>;

/** The differences between the nodes that a stack's state declares. */
export interface DeclaredDifferences {
  /** By the configuration folder of each Postfix instance that the stack configures. */
  readonly perNode: ReadonlyMap<string, PerNodeValues>;
  /** The ids of the services with `verifySync: false`. */
  readonly acceptingServices: readonly string[];
}
