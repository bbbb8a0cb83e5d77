/** The options that the soak declares. They are listed here again, so that a mistake in the provider's list shows. */

export type Value = string | number | boolean;

export interface SoakOption {
  /** Its path in the inputs of a Cluster. */
  readonly path: string;
  /** Its key in the output of corosync-cmapctl. */
  readonly key: string;
  /** Values that are valid in every combination, with timers that are long enough for a busy machine. */
  readonly values: readonly Value[];
  /** What corosync.conf has if the program does not declare the option. */
  readonly undeclared?: string;
}

const totem = (name: string, ...values: Value[]): SoakOption => ({
  path: `totem.${name}`,
  key: `totem.${name}`,
  values,
});

const transport = (path: string, key: string, ...values: Value[]): SoakOption => ({
  path: `transport.${path}`,
  key: `totem.${key}`,
  values,
});

const link = (name: string, ...values: Value[]): SoakOption =>
  transport(`links.0.${name}`, `interface.0.knet_${name}`, ...values);

const quorum = (name: string, ...values: Value[]): SoakOption => ({
  path: `quorum.${name}`,
  key: `quorum.${name}`,
  values,
});

export const token = totem("token", 3000, 4000, 5000);
export const waitForAll = quorum("wait_for_all", true, false);
export const tieBreaker = quorum("auto_tie_breaker", true);
export const lastManStanding = quorum("last_man_standing", true);

export const reloadedOptions: readonly SoakOption[] = [
  token,
  totem("token_coefficient", 300, 1000),
  totem("token_retransmits_before_loss_const", 6, 10),
  totem("consensus", 9000, 10_000),
  totem("join", 100, 200),
  totem("max_messages", 10, 25),
  totem("window_size", 30, 100),
  transport("options.knet_pmtud_interval", "knet_pmtud_interval", 20, 60),
  { ...transport("crypto.cipher", "crypto_cipher", "aes128", "aes192"), undeclared: "aes256" },
  { ...transport("crypto.hash", "crypto_hash", "sha384", "sha512"), undeclared: "sha256" },
  transport("crypto.model", "crypto_model", "nss", "openssl"),
  transport("compression.model", "knet_compression_model", "zlib", "lz4"),
  transport("compression.threshold", "knet_compression_threshold", 200, 500),
  link("link_priority", 2, 10),
  link("ping_interval", 500, 750),
  link("ping_timeout", 1500, 2000),
  link("pong_count", 2, 3),
];

export const restartedOptions: readonly SoakOption[] = [
  waitForAll,
  tieBreaker,
  lastManStanding,
  quorum("last_man_standing_window", 15_000, 20_000),
  totem("block_unlisted_ips", "yes", "no"),
  transport("options.ip_version", "ip_version", "ipv4", "ipv4-6"),
  transport("options.link_mode", "link_mode", "active", "rr", "passive"),
  transport("links.0.mcastport", "interface.0.mcastport", 5415, 6000),
];

export const soakOptions: readonly SoakOption[] = [...reloadedOptions, ...restartedOptions];

export type Setting = readonly [path: string, value: Value];

/** Settings with an unknown name, or a value of the wrong kind. */
export const refusedBySchema: readonly Setting[] = [
  ["totem.tokens", 3000],
  ["totem.token", "long"],
  ["totem.join", -50],
  ["totem.window_size", 1.5],
  ["quorum.wait_for_all", "always"],
  ["transport.crypto.cipher", "des"],
  ["transport.options.link_mode", "both"],
  ["transport.links.0.priority", 1],
];

/** Settings that `corosync -t` refuses with any number of nodes: timers below 30 ms, and a cipher without a hash. */
export const refusedByCorosync: readonly Setting[] = [
  ["totem.join", 1],
  ["totem.consensus", 10],
  ["totem.merge", 5],
  ["totem.downcheck", 2],
  ["totem.token_retransmit", 3],
  ["transport.crypto.hash", "none"],
];
