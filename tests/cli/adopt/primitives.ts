/** Primitives as a configuration has them. */

const pairs = (id: string, name: string, values: Record<string, string>) =>
  `<${name} id="${id}-${name}">${Object.entries(values)
    .map(([key, value]) => `<nvpair id="${id}-${name}-${key}" name="${key}" value="${value}"/>`)
    .join("")}</${name}>`;

interface Parts {
  options?: Record<string, string>;
  meta?: Record<string, string>;
  monitor?: string;
}

/** @param agent "ocf:heartbeat:Dummy" */
export function primitive(id: string, agent: string, { options = {}, meta = {}, monitor }: Parts = {}): string {
  const [standard, ...rest] = agent.split(":");
  const type = rest.pop();
  const provider = rest.length > 0 ? ` provider="${rest.join()}"` : "";
  return (
    `<primitive id="${id}" class="${standard}"${provider} type="${type}">` +
    pairs(id, "instance_attributes", options) +
    pairs(id, "meta_attributes", meta) +
    (monitor === undefined
      ? ""
      : `<operations><op id="${id}-monitor" name="monitor" interval="${monitor}"/></operations>`) +
    `</primitive>`
  );
}

export const dummy = (id: string, parts?: Parts) => primitive(id, "ocf:pacemaker:Dummy", parts);
