// Makes the checkout resolvable as the installed package, by two links in its own node_modules.
//
// The root program and the examples need them. Pulumi's dynamic provider process requires "pulumi-pacemaker/provider"
// from a module without a file name, to which Node's self-reference does not apply. And npx asks the registry for a
// command that it does not find in node_modules/.bin. npm removes both links as extraneous when it installs.
import { lstatSync, mkdirSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";

/** The target of each link, by its path in node_modules. */
const links = { "pulumi-pacemaker": "..", ".bin/pulumi-pacemaker": "../../bin/pulumi-pacemaker.js" };

function missingLinks(repo) {
  return Object.entries(links)
    .map(([name, target]) => [join(repo, "node_modules", name), target])
    .filter(
      ([path, target]) =>
        !lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() || readlinkSync(path) !== target,
    );
}

export function isLinked(repo) {
  return missingLinks(repo).length === 0;
}

export function linkPackage(repo) {
  for (const [path, target] of missingLinks(repo)) {
    mkdirSync(dirname(path), { recursive: true });
    rmSync(path, { recursive: true, force: true });
    symlinkSync(target, path);
  }
}
