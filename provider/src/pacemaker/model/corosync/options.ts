/** The options of corosync that a Cluster can declare: their names in pcs, their keys in corosync.conf, and their values. */

export type OptionValues = Record<string, string | number | boolean>;

/** In milliseconds. */
export interface DeviceTimeouts {
  timeout?: number | undefined;
  sync_timeout?: number | undefined;
}

export interface DeviceOptions extends DeviceTimeouts {
  preferActiveReplica?: boolean | undefined;
}

/** This option stands for a whole section of corosync.conf. */
export const activeReplicaPath = "quorumDevice.preferActiveReplica";

/** corosync-qdevice's own defaults. */
export const defaultDeviceTimeouts = { timeout: 10_000, sync_timeout: 30_000 } as const;

/** The inputs of a Cluster that hold options. */
export interface OptionInputs {
  totem?: OptionValues | undefined;
  quorum?: OptionValues | undefined;
  quorumDevice?: DeviceOptions | undefined;
  transport?:
    | {
        options?: OptionValues | undefined;
        crypto?: OptionValues | undefined;
        compression?: OptionValues | undefined;
        links?: OptionValues[] | undefined;
      }
    | undefined;
}

export interface OptionRule {
  /** The allowed words, or "number" for a whole number. */
  readonly values: readonly string[] | "number";
  /** Whether corosync applies a change when it reloads its configuration. */
  readonly isReloaded: boolean;
  /** The key in corosync.conf, if it is not the name with the group's prefix. */
  readonly key?: string;
  /** The value that corosync has without the key, and refuses in its file. */
  readonly implicit?: string;
}

interface OptionGroup {
  readonly section: "totem" | "quorum" | "device" | "interface";
  /** What corosync.conf has in front of the name that pcs uses. */
  readonly prefix: string;
  readonly rules: Readonly<Record<string, OptionRule>>;
}

const reloaded = (values: OptionRule["values"]): OptionRule => ({ values, isReloaded: true });

const fixed = (values: OptionRule["values"]): OptionRule => ({ values, isReloaded: false });

const reloadedNumbers = (...names: string[]): OptionGroup["rules"] =>
  Object.fromEntries(names.map((name) => [name, reloaded("number")]));

export const optionGroups = {
  totem: {
    section: "totem",
    prefix: "",
    rules: {
      block_unlisted_ips: fixed(["yes", "no"]),
      ...reloadedNumbers(
        "consensus",
        "downcheck",
        "fail_recv_const",
        "heartbeat_failures_allowed",
        "hold",
        "join",
        "max_messages",
        "max_network_delay",
        "merge",
        "miss_count_const",
        "send_join",
        "seqno_unchanged_const",
        "token",
        "token_coefficient",
        "token_retransmit",
        "token_retransmits_before_loss_const",
        "window_size",
      ),
    },
  },
  quorum: {
    section: "quorum",
    prefix: "",
    rules: {
      auto_tie_breaker: fixed(["1", "0"]),
      last_man_standing: fixed(["1", "0"]),
      last_man_standing_window: fixed("number"),
      wait_for_all: fixed(["1", "0"]),
    },
  },
  quorumDevice: {
    section: "device",
    prefix: "",
    rules: {
      timeout: fixed("number"),
      sync_timeout: fixed("number"),
      preferActiveReplica: { ...reloaded(["true", "false"]), implicit: "false" },
    },
  },
  options: {
    section: "totem",
    prefix: "",
    rules: {
      ip_version: fixed(["ipv4", "ipv6", "ipv4-6", "ipv6-4"]),
      knet_pmtud_interval: reloaded("number"),
      link_mode: fixed(["active", "passive", "rr"]),
    },
  },
  crypto: {
    section: "totem",
    prefix: "crypto_",
    rules: {
      cipher: reloaded(["none", "aes256", "aes192", "aes128"]),
      hash: reloaded(["none", "md5", "sha1", "sha256", "sha384", "sha512"]),
      model: reloaded(["nss", "openssl"]),
    },
  },
  compression: {
    section: "totem",
    prefix: "knet_compression_",
    rules: {
      ...reloadedNumbers("level", "threshold"),
      model: { ...reloaded(["none", "zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"]), implicit: "none" },
    },
  },
  links: {
    section: "interface",
    prefix: "knet_",
    rules: {
      ...reloadedNumbers("link_priority", "ping_interval", "ping_precision", "ping_timeout", "pong_count"),
      mcastport: { ...fixed("number"), key: "mcastport" },
    },
  },
} as const satisfies Record<string, OptionGroup>;

export type OptionGroupName = keyof typeof optionGroups;

/** Whether the group is an input of its own, and not a part of `transport`. */
const isTopLevel = (group: OptionGroupName): group is "totem" | "quorum" | "quorumDevice" =>
  ["totem", "quorum", "quorumDevice"].includes(group);

/** One option of one cluster. An option of a link exists once for each link. */
export interface Option extends OptionRule {
  /** Its path in the inputs, such as "totem.token" or "transport.links[0].mcastport". */
  readonly path: string;
  readonly group: OptionGroupName;
  readonly name: string;
  readonly section: OptionGroup["section"];
  readonly key: string;
  readonly link: number | undefined;
}

/** The number of links that knet supports. */
export const maxLinks = 8;

export const allOptions: readonly Option[] = (Object.entries(optionGroups) as [OptionGroupName, OptionGroup][]).flatMap(
  ([group, { section, prefix, rules }]) => {
    const input = isTopLevel(group) ? group : `transport.${group}`;
    const links = group === "links" ? [...Array(maxLinks).keys()] : [undefined];
    return links.flatMap((link) =>
      Object.entries(rules).map(([name, rule]) => ({
        key: `${prefix}${name}`,
        ...rule,
        group,
        name,
        section,
        link,
        path: `${input}${link === undefined ? "" : `[${link}]`}.${name}`,
      })),
    );
  },
);

/** By path: the values that `pcs cluster setup` writes for options that are not given. */
export const setupDefaults: Readonly<Record<string, string>> = {
  "transport.crypto.cipher": "aes256",
  "transport.crypto.hash": "sha256",
};

/** Returns a value as corosync.conf spells it. For an option with two words, true is the first and false the second. */
export function spellValue({ values }: OptionRule, value: OptionValues[string]): string {
  return typeof value === "boolean" && values.length === 2 ? values[value ? 0 : 1]! : String(value);
}

/** Returns the declared options, by path. */
export function declaredOptions(inputs: OptionInputs): Map<string, string> {
  const valuesOf = ({ group, link }: Option): OptionValues | undefined =>
    isTopLevel(group)
      ? (inputs[group] as OptionValues | undefined)
      : group === "links"
        ? inputs.transport?.links?.[link!]
        : inputs.transport?.[group];
  return new Map(
    allOptions.flatMap((option) => {
      const value = valuesOf(option)?.[option.name];
      return value === undefined ? [] : [[option.path, spellValue(option, value)] as const];
    }),
  );
}

/** Returns the value that each option has to get, by path. One that is no longer declared returns to its default. */
export function wantedOptions(
  declared: ReadonlyMap<string, string>,
  formerPaths: Iterable<string>,
): Map<string, string | undefined> {
  return new Map([...[...formerPaths].map((path) => [path, setupDefaults[path]] as const), ...declared]);
}

/** Returns only the options of the quorum section, or only the others. */
export function selectOptions<Value>(
  values: ReadonlyMap<string, Value>,
  which: "quorum" | "others",
): Map<string, Value> {
  return new Map([...values].filter(([path]) => path.startsWith("quorum.") === (which === "quorum")));
}

/** Returns the options of the quorum device, which exist only together with it. */
export function deviceOptions<Value>(values: ReadonlyMap<string, Value>): Map<string, Value> {
  return new Map([...values].filter(([path]) => path.startsWith("quorumDevice.")));
}

/** The reverse of `declaredOptions`. Whole numbers become numbers. */
export function toOptionInputs(values: ReadonlyMap<string, string>): OptionInputs {
  const inputs: OptionInputs = {};
  const valuesOf = ({ group, link }: Option): OptionValues => {
    if (isTopLevel(group)) return (inputs[group] ??= {}) as OptionValues;
    const transport = (inputs.transport ??= {});
    if (group !== "links") return (transport[group] ??= {});
    const links = (transport.links ??= []);
    while (links.length <= link!) links.push({});
    return links[link!]!;
  };
  for (const option of allOptions) {
    const value = values.get(option.path);
    if (value === undefined) continue;
    const typed = /^\d+$/.test(value) ? Number(value) : value;
    valuesOf(option)[option.name] = option.path === activeReplicaPath ? value === "true" : typed;
  }
  return inputs;
}
