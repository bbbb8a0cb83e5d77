/** A stack with `waitForQuorum: false`, and the cases of its rule. */
import { address, device, meta, primitive, type Case, type Given } from "./given";

const rule = (id: string, score: string, ...values: string[]): string =>
  `<rsc_location id="${id}" rsc="ip"><rule id="${id}-rule" score="${score}" boolean-op="or">${values
    .map((value) => `<expression id="${id}-${value}" attribute="mail_check_gate" operation="eq" value="${value}"/>`)
    .join("")}</rule></rsc_location>`;

const sets = (...ids: string[]): string =>
  ids.map((id) => `<resource_set id="set-${id}"><resource_ref id="${id}"/></resource_set>`).join("");

const marks = {
  marks:
    `<nvpair id="pulumi-no-quorum-mail_gate" name="no-quorum-policy" value="ignore"/>` +
    `<nvpair id="pulumi-no-fencing-mail_gate" name="stonith-enabled" value="false"/>`,
  more:
    `<rsc_defaults><meta_attributes id="pulumi-keep-one-mail_gate">` +
    `<nvpair id="pulumi-keep-one-mail_gate-multiple-active" name="multiple-active" value="stop_unexpected"/></meta_attributes></rsc_defaults>`,
  properties: { "stonith-enabled": "false" },
};

export function gatedStack({
  level = "12",
  agent = "ocf:pulumi-pacemaker:mail_gate",
  values = {},
  others = "",
  ip = address("ip", "192.0.2.25"),
  isClosable = true,
} = {}): Given {
  const check = primitive("mail_check", "ocf:pulumi-pacemaker:mail_check", {
    options: { service: "mail", address: "ip" },
    operations: `<op id="check-m" name="monitor" interval="5s">${meta("level", { OCF_CHECK_LEVEL: level }, "instance_attributes")}</op>`,
  });
  const gate = primitive("mail_gate", agent, {
    options: { task: "gate", service: "mail", check: "mail_check" },
    values,
  });
  return {
    ...marks,
    resources:
      `${ip}<clone id="mail-clone">${primitive("mail", "systemd:postfix@-")}</clone>` +
      `<clone id="mail_check-clone">${check}</clone>${gate}${others}`,
    constraints:
      `<rsc_colocation id="with-mail" rsc="ip" with-rsc="mail-clone" score="INFINITY"/>` +
      `<rsc_order id="after-mail" first="mail-clone" then="ip"/>` +
      `<rsc_colocation id="colocation-mail_gate" rsc="mail_gate" with-rsc="ip" score="INFINITY"/>` +
      `<rsc_order id="order-mail_gate" kind="Optional" symmetrical="false">${sets("mail_check-clone", "mail_gate", "ip")}</rsc_order>` +
      (isClosable ? rule("location-mail_gate-closed", "-INFINITY", "served", "cut-off") : "") +
      rule("location-mail_gate-taken", "100000", "taken"),
  };
}

export const gateCases: Record<string, Case> = {
  "unsafe-gate": {
    has: [
      ["disk", undefined, gatedStack({ others: primitive("disk", "ocf:heartbeat:Filesystem") })],
      ["power", undefined, gatedStack({ others: device() })],
      ["web", undefined, gatedStack({ others: primitive("web", "systemd:nginx") })],
      ["cluster", undefined, { ...gatedStack(), properties: { ...marks.properties, "have-watchdog": "true" } }],
      ["cluster", undefined, { ...gatedStack(), properties: { ...marks.properties, "no-quorum-policy": "stop" } }],
      ["cluster", undefined, marks],
      ["mail_gate", undefined, { ...gatedStack(), more: "" }],
      ["mail_gate", undefined, gatedStack({ isClosable: false })],
      ["mail_gate", undefined, gatedStack({ level: "11" })],
      ["mail_gate", "pcs resource enable mail_gate", gatedStack({ values: { "target-role": "Stopped" } })],
    ],
    hasNot: [{}, gatedStack(), gatedStack({ agent: "ocf:pacemaker:Dummy" })],
  },
};
