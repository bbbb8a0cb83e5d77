/** The inputs of a MailRelay, once their values are known. mail/relay/relayArgs.ts describes them. */
import type { MainValue } from "../../configuration/model/desiredFiles";

export interface Smarthost {
  readonly host: string;
  readonly port?: number | undefined;
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  readonly ca?: string | undefined;
}

/** By domain. */
export type DkimDomains = Readonly<
  Record<string, { readonly keys: Readonly<Record<string, string>>; readonly signWith?: string | undefined }>
>;

export interface GivenPostfix {
  readonly main?: Readonly<Record<string, MainValue | undefined>> | undefined;
  readonly master?: Readonly<Record<string, string | null | undefined>> | undefined;
  readonly maps?: Readonly<Record<string, unknown>> | undefined;
  readonly files?: Readonly<Record<string, unknown>> | undefined;
  readonly tls?: unknown;
}

export interface MachineInputs {
  readonly nodes: readonly (string | { readonly host: string; readonly addresses?: readonly string[] | undefined })[];
  readonly address: string;
  readonly toleratedPause?: string | undefined;
}

export interface RelayInputs extends MachineInputs {
  readonly hostname?: string | undefined;
  readonly relayFrom?: readonly string[] | undefined;
  readonly smarthost?: Smarthost | undefined;
  readonly tls?: { readonly key: string; readonly cert: string } | undefined;
  readonly submission?: { readonly users: Readonly<Record<string, string>> } | undefined;
  readonly dkim?: DkimDomains | undefined;
  readonly inbound?:
    | Readonly<
        Record<string, { readonly to: string; readonly recipients: readonly string[] | { readonly path: string } }>
      >
    | undefined;
  readonly transports?: Readonly<Record<string, string>> | undefined;
  readonly postfix?: GivenPostfix | undefined;
  readonly requires?: readonly (string | { readonly unit: string })[] | undefined;
}

/** The inputs of a SynchronizedFiles with the files of a service that Postfix requires. */
export interface ServiceFiles {
  readonly folders: string[];
  readonly check: string[];
  readonly activate: string[];
}

export type FileContents = Record<string, { content: string; owner?: string; group?: string; mode: string }>;

export const linesOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");
