import { join } from "node:path";
import { format } from "prettier";
import { REPO } from "../../harness/places";
import { readClasses } from "./classes";
import { componentSpec, resourceSpec, type ResourceSpec } from "./resources";
import { Types } from "./types";

export const schemaPath = join(REPO, "schema.json");

/** The schema as it must stand in the file. */
export async function schemaText(): Promise<string> {
  const { checker, enumerations, resources, components } = readClasses(join(REPO, "provider/tsconfig.json"));
  const types = new Types(checker, enumerations);
  const specs: Record<string, ResourceSpec> = {};
  for (const resource of resources) specs[`pacemaker:index:${resource.type}`] = resourceSpec(types, resource);
  for (const component of components) specs[`pacemaker:index:${component.type}`] = componentSpec(types, component);
  const connection = specs["pacemaker:index:Tag"]!.inputProperties.connection!;
  const configuration = {
    connection: {
      ...connection,
      description: "How to reach the cluster, for every resource that has no `connection` of its own.",
    },
    ignore: {
      type: "array",
      items: { type: "string" },
      description: "The findings that are silenced, by their names.",
    },
    longestOutage: {
      type: "string",
      description:
        'The longest outage that is promised to the users, such as "60s": a monitor that notices a failure later is a finding.',
    },
  };
  const schema = {
    name: "pacemaker",
    displayName: "Pacemaker",
    description: "Highly available services on Pacemaker, declared in a Pulumi program",
    keywords: ["pulumi", "pacemaker", "high-availability", "kind/native"],
    license: "Apache-2.0",
    config: { variables: configuration },
    provider: { inputProperties: configuration },
    types: types.all(),
    resources: Object.fromEntries(Object.entries(specs).sort(([one], [other]) => (one < other ? -1 : 1))),
    language: {
      nodejs: { respectSchemaVersion: true },
      python: { respectSchemaVersion: true, pyproject: { enabled: true } },
    },
  };
  return format(JSON.stringify(schema), { parser: "json" });
}
