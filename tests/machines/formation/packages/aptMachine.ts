/** A machine with the real apt and dpkg, which work on a temporary root and a local source of empty packages. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import type { TestContext } from "node:test";
import { LocalMachine } from "./localMachine";

export const needsApt = { skip: !existsSync("/usr/bin/apt-get") && "apt is not installed" };

/** By package name: its control fields. The default version is 1. */
export type Packages = Record<string, Record<string, string>>;

const aptFolders = ["etc/apt/apt.conf.d", "etc/apt/preferences.d", "var/lib/apt/lists/partial", "var/log/apt"];

export class AptMachine extends LocalMachine {
  constructor(t: TestContext, number = 1) {
    super(t, number);
    for (const name of [...aptFolders, "var/cache/apt/archives/partial", "var/lib/dpkg/updates", "var/lib/dpkg/info"])
      mkdirSync(this.path(name), { recursive: true });
    this.write("var/lib/dpkg/status", "");
    this.write("source/Packages", "");
    // With "file:" the package lists would be links to the source, and so never out of date.
    this.write("etc/apt/sources.list", `deb [trusted=yes] copy:${this.path("source")} ./\n`);
    this.write(
      "apt.conf",
      `Dir "${this.folder}";
      Dir::State::status "${this.path("var/lib/dpkg/status")}";
      Dir::Bin::dpkg "${this.path("bin/dpkg")}";
      APT::Sandbox::User "";
      DPkg::Use-Pty "false";`,
    );
    this.environment.APT_CONFIG = this.path("apt.conf");
    this.allow("apt-get", "apt-cache");
    this.stub(
      "dpkg",
      `PATH=/usr/sbin:/usr/bin:/sbin:/bin exec dpkg --root=${this.folder} --log=/dev/null --force-not-root --force-unsafe-io "$@"`,
    );
    this.stub("dpkg-query", `exec /usr/bin/dpkg-query --admindir=${this.path("var/lib/dpkg")} "$@"`);
  }

  /** Adds packages to the source. apt does not know them until it updates its lists. */
  offer(packages: Packages): void {
    for (const [name, fields] of Object.entries(packages)) {
      const all = {
        Package: name,
        Version: "1",
        Architecture: "all",
        Maintainer: "none",
        Description: "none",
        ...fields,
      };
      const control = Object.entries(all)
        .map((field) => `${field.join(": ")}\n`)
        .join("");
      const file = `${name}_${all.Version}.deb`;
      this.write("build/DEBIAN/control", control);
      chmodSync(this.path("build/DEBIAN"), 0o755);
      execFileSync("dpkg-deb", [
        "--build",
        "-Znone",
        "--root-owner-group",
        this.path("build"),
        this.path(`source/${file}`),
      ]);
      const archive = readFileSync(this.path(`source/${file}`));
      const digest = createHash("sha256").update(archive).digest("hex");
      const entry = `${control}Filename: ./${file}\nSize: ${archive.length}\nSHA256: ${digest}\n\n`;
      this.write("source/Packages", this.read("source/Packages") + entry);
    }
  }

  run(script: string): string {
    return execFileSync("/bin/sh", ["-ec", script], {
      cwd: this.folder,
      env: this.environment,
      encoding: "utf8",
      stdio: "pipe",
    });
  }

  /** Returns "NAME VERSION" of each installed package. */
  installed(): string[] {
    return this.run("dpkg-query --show --showformat '${Package} ${Version}\\n'").split("\n").filter(Boolean);
  }
}
