/** Records in a copy of the CIB that a probe has found a resource running. */
import { createHash } from "node:crypto";
import { parseCib } from "../../../pacemaker/model/cib";
import { splitStatusSection } from "../../../pacemaker/model/history";
import { child, children, descendants, parseXml, renderXml, type XmlElement } from "../../../pacemaker/model/xml";

/** The probe expected the exit code 7, "not running". */
const transitionKey = "1:-1:7:xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

const element = (name: string, attributes: XmlElement["attributes"], ...inner: XmlElement[]): XmlElement => ({
  name,
  attributes,
  children: inner,
});

/** Returns Pacemaker's digest of the options. It restarts a resource whose history has another one. */
function digestOf(options: XmlElement["attributes"]): string {
  const sorted = Object.entries(options).sort(([left], [right]) => (left < right ? -1 : 1));
  return createHash("md5")
    .update(` ${renderXml(element("parameters", Object.fromEntries(sorted)))}\n`)
    .digest("hex");
}

/** Returns the CIB in which that probe is the node's only history of the primitive. */
export function withActiveProbe(text: string, id: string, node: string): string {
  const cib = parseXml(text);
  const primitive = [...descendants(cib)].find(({ name, attributes }) => name === "primitive" && attributes.id === id);
  const history = element(
    "lrm_resource",
    primitive!.attributes,
    element("lrm_rsc_op", {
      id: `${id}_last_0`,
      operation_key: `${id}_monitor_0`,
      operation: "monitor",
      "transition-key": transitionKey,
      "transition-magic": `0:0;${transitionKey}`,
      "call-id": "1",
      "rc-code": "0",
      "op-status": "0",
      interval: "0",
      "op-digest": digestOf(parseCib(text).primitives.get(id)!.options),
    }),
  );
  const states = children(child(cib, "status"), "node_state").map((state) => {
    if (state.attributes.uname !== node) return state;
    const histories = children(child(child(state, "lrm"), "lrm_resources"), "lrm_resource");
    const others = histories.filter(({ attributes }) => attributes.id !== id);
    const lrm = element("lrm", { id: state.attributes.id! }, element("lrm_resources", {}, ...others, history));
    return { ...state, children: [...state.children.filter(({ name }) => name !== "lrm"), lrm] };
  });
  return `${splitStatusSection(text)[0]}${renderXml(element("status", {}, ...states))}</cib>\n`;
}
