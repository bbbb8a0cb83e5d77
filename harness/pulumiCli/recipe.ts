import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { REPO, cacheRoot } from "../places";
import { OWN_VERSION } from "./version";

/** A Go program and how to build it: a module of its own, pinned by its committed go.mod and go.sum. */
export interface GoProgram {
  name: string;
  module: string;
  package: string;
  flags: readonly string[];
}

const VERSION_VARIABLE = "github.com/pulumi/pulumi/sdk/v3/go/common/version.Version";

/**
 * The flags of the vendor's own release builds, a result that does not depend on the folder, and less work for the compiler: nothing
 * for a debugger, which the linker would drop anyway, and no inlining but in Go's own library, where the ciphers are.
 */
export function flags(version: string, ...more: string[]): string[] {
  return [
    "-mod=readonly",
    "-buildvcs=false",
    "-trimpath",
    "-gcflags=all=-dwarf=false -l",
    "-gcflags=std=-dwarf=false",
    ...more,
    "-ldflags",
    `-s -w -X ${VERSION_VARIABLE}=v${version}`,
  ];
}

/** The last release of Pulumi's SDK module that carries the language hosts. Their own modules have no versions. */
export const HOSTS = { module: join(__dirname, "language-nodejs"), flags: flags("3.68.0") };

export const PROGRAMS: readonly GoProgram[] = [
  {
    // It serves the engine below and the SDKs of this project.
    ...HOSTS,
    name: "pulumi-language-nodejs",
    package: "github.com/pulumi/pulumi/sdk/v3/nodejs/cmd/pulumi-language-nodejs",
  },
  {
    name: "pulumi",
    module: join(__dirname, "engine"),
    package: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi",
    flags: flags(OWN_VERSION, "-tags", "osusergo,grpcnotrace"),
  },
];

/** The starter of dynamic providers: a script that the SDK's npm package carries. */
export const RESOURCE_SCRIPT = join(REPO, "node_modules/@pulumi/pulumi/pulumi-resource-pulumi-nodejs");

/**
 * Changes whenever the files in the cache would.
 *
 * @param others what the programs are made from besides their modules
 */
export function recipeHash(programs: readonly GoProgram[], ...others: readonly string[]): string {
  const hash = createHash("sha256");
  hash.update(`${process.platform} ${process.arch}\0`);
  for (const { name, module, package: path, flags } of programs) {
    hash.update(JSON.stringify([name, path, flags]));
    hash.update(readFileSync(join(module, "go.mod")));
    hash.update(readFileSync(join(module, "go.sum")));
  }
  for (const path of others) hash.update(readFileSync(path));
  return hash.digest("hex").slice(0, 12);
}

/** The folder that holds `bin` with the three programs. */
export function cacheDir(): string {
  return join(cacheRoot(), "cli", `${OWN_VERSION}-${recipeHash(PROGRAMS, RESOURCE_SCRIPT)}`);
}

/** The oldest Go that the recipe takes: the `go` line of the engine's go.mod. */
export function goNeeded(): string {
  const text = readFileSync(join(__dirname, "engine", "go.mod"), "utf8");
  return /^go (\S+)$/m.exec(text)?.[1] ?? "unknown";
}
