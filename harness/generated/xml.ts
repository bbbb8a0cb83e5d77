/** XML for the generated cluster. */
import { escapeXml } from "../../provider/src/common/escapeXml";

export type Values = Readonly<Record<string, string | number | boolean>>;

/** @param content the children, as XML */
export function tag(name: string, attributes: Values = {}, content: readonly string[] = []): string {
  const given = Object.entries(attributes)
    .map(([key, value]) => ` ${key}="${escapeXml(String(value))}"`)
    .join("");
  return content.length > 0 ? `<${name}${given}>${content.join("")}</${name}>` : `<${name}${given}/>`;
}

/** A set of nvpairs, such as `meta_attributes`. It is left out if there are no values. */
export function attributeSet(name: string, owner: string, values: Values = {}): string[] {
  const id = `${owner}-${name}`;
  const pairs = Object.entries(values).map(([key, value]) =>
    tag("nvpair", { id: `${id}-${key.replace("#", ".")}`, name: key, value }),
  );
  return pairs.length > 0 ? [tag(name, { id }, pairs)] : [];
}
