/** The cases of the rules for `waitForFencing: false`, and for a watchdog behind a device. */
import { address, device, primitive, type Case, type Given } from "./given";

const quorum = { requires: "quorum" };
const ip = primitive("ip", "ocf:heartbeat:IPaddr2", { options: { ip: "192.0.2.25" }, values: quorum });
const mail = primitive("mail", "systemd:postfix", { values: quorum });
const disk = primitive("disk", "ocf:heartbeat:Filesystem");

const addressMark = `<nvpair id="pulumi-no-wait-ip" name="load-threshold" value="10000%"/>`;
const startupMark = `<nvpair id="pulumi-no-startup-fencing" name="startup-fencing" value="false"/>`;
const job = primitive("job", "ocf:heartbeat:Dummy");

const early = (given: Given = {}, members = "", power = device()): Given => ({
  resources: `${power}<group id="stack">${ip}${members}${mail}</group>`,
  marks: addressMark + (members ? "" : startupMark),
  ...given,
});

const retried = primitive("power", "stonith:fence_lab", { values: { "failure-timeout": "120s" } });

const levels = (...devices: string[]): string =>
  `<fencing-topology>${devices
    .map((one, index) => `<fencing-level id="l${index}" target-pattern=".*" index="${index + 1}" devices="${one}"/>`)
    .join("")}</fencing-topology>`;

const withWatchdog = (version: string, given: Given = {}): Given => ({
  ...given,
  properties: {
    "dc-version": version,
    "have-watchdog": "true",
    "stonith-watchdog-timeout": "30s",
    ...given.properties,
  },
});

const releasedDevice = device({ pcmk_reboot_retries: "1", pcmk_reboot_timeout: "180s", disable_timeout: "false" });
const example = { more: levels("power", "watchdog"), properties: { "stonith-timeout": "200s" } };

export const fencingCases: Readonly<Record<string, Case>> = {
  "unsafe-takeover": {
    has: [
      ["ip", undefined, early({}, disk)],
      ["ip", undefined, early({ count: 2, quorumFlags: ["2Node", "WaitForAll"] })],
      ["ip", undefined, early({ properties: { "no-quorum-policy": "freeze" } })],
      ["ip", undefined, early({ properties: { "no-quorum-policy": "ignore" } })],
      ["job", `cibadmin --delete --xpath '//nvpair[@id="pulumi-no-startup-fencing"]'`, early({}, "", device() + job)],
    ],
    hasNot: [
      early(),
      early({ marks: addressMark }, "", device() + job),
      early({ properties: { "startup-fencing": "true" } }, "", device() + job),
      early({ count: 2, quorumFlags: ["Qdevice"] }),
      early({ marks: "" }, disk),
    ],
  },
  "delayed-takeover": {
    has: [
      ["second", undefined, early({}, address("second", "2001:db8::25"))],
      ["web", undefined, early({}, primitive("web", "systemd:nginx"))],
      ["cluster", "pcs property unset load-threshold", early({ properties: { "load-threshold": "80%" } })],
      ["power", "pcs stonith meta power failure-timeout=", early({}, "", retried)],
      ["cluster", undefined, early({ marks: addressMark })],
    ],
    hasNot: [
      early(),
      early({ marks: addressMark }, "", device() + job),
      early({ properties: { "load-threshold": "0%" } }),
      early({ marks: "" }, "", retried),
    ],
  },
  "unreached-watchdog": {
    has: [
      // The example of 0.5.0, with an agent that hangs, and with five nodes.
      withWatchdog("2.1.5-a3f44794f94", { resources: releasedDevice }),
      withWatchdog("3.0.0-3.0.0", { resources: releasedDevice, count: 5 }),
      withWatchdog("2.1.5", { more: example.more }),
      withWatchdog("2.1.5", { ...example, properties: { ...example.properties, "stonith-watchdog-timeout": "70s" } }),
      withWatchdog("3.0.0", { more: example.more, resources: releasedDevice }),
      withWatchdog("3.0.0", { more: levels("power") }),
    ].map((given) => ["cluster", undefined, given] as const),
    hasNot: [
      ...["2.1.5", "3.0.0"].flatMap((version) => [3, 5].map((count) => withWatchdog(version, { ...example, count }))),
      withWatchdog("3.0.0", { resources: releasedDevice }),
      withWatchdog("2.1.10", { more: example.more }),
      withWatchdog("2.1.5", { resources: "" }),
      { resources: releasedDevice },
    ],
  },
};
