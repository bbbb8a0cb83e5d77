/** Installs packages with a stub of dnf, which rejects "--" as dnf5 before 5.4.3 does. */
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { previewInstalls } from "../../../../provider/src/machines/formation/installs";
import { install, LocalMachine, planFor, plannedPackages, surveyOf } from "./localMachine";

interface Repositories {
  readonly enabled?: string[];
  readonly disabled?: string[];
  /** The disabled repository that has the packages. By default the enabled ones have them. */
  readonly needed?: string;
  /** What dnf prints before it asks for confirmation. */
  readonly table?: string;
}

/** Returns a running node. Its file "installed" gets the arguments of each installation. */
function dnfNode(t: TestContext, { enabled = [], disabled = [], needed, table = "" }: Repositories): LocalMachine {
  const machine = new LocalMachine(t);
  machine.runCorosync({ isConfigured: true });
  for (const [name, ids] of Object.entries({ enabled, disabled }))
    machine.write(name, ["repo id    repo name", ...ids.map((id) => `${id}  Some name`), ""].join("\n"));
  machine.write("table", table);
  machine.stub(
    "dnf",
    `cd ${machine.folder}
    echo "$*" >>calls
    case " $* " in
    *" -- "*) echo 'Unknown argument "--" for command "install".' >&2; exit 2 ;;
    " repolist "*) cat "\${2#--}"; exit ;;
    *"${needed ? ` --enablerepo=${needed} ` : ""}"*) ;;
    *) echo "No match for argument: addon"; exit 1 ;;
    esac
    if [ "$2" = --assumeyes ]; then echo "$*" >>installed; exit; fi
    cat table; echo "Operation aborted."; exit 1`,
  );
  machine.stub(
    "rpm",
    `case "$*" in
    *--whatprovides*" MTA") exit 0 ;;
    *SOURCERPM*) shift 3 ;;
    *) exit 1 ;;
    esac
    for name in "$@"; do
      case $name in
      libknet1*) echo "$name kronosnet-1.25-1.el9.src.rpm" ;;
      *) echo "\${name%.x86_64} \${name%.x86_64}-1.0-1.el9.src.rpm" ;;
      esac
    done`,
  );
  return machine;
}

describe("the High Availability repository", () => {
  const rhel = (name: string): string => `rhel-9-for-x86_64-${name}-rpms`;
  const channels = ["", "-eus", "-e4s", "-debug", "-source", "-eus-debug"].map((end) => rhel(`highavailability${end}`));
  const rhui = "rhui-rhel-8-for-x86_64-highavailability";
  const systems: [string, string, string[]][] = [
    [
      "highavailability",
      "baseos",
      ["highavailability", "highavailability-debuginfo", "highavailability-source", "crb"],
    ],
    ["ha", "baseos", ["ha", "ha-source", "powertools"]],
    ["HighAvailability", "BaseOS", ["HighAvailability"]],
    ["ol9_addons", "ol9_baseos_latest", ["ol9_addons", "ol9_developer"]],
    [rhel("highavailability"), rhel("baseos"), channels],
    [rhel("highavailability-eus"), rhel("baseos-eus"), channels],
    [`${rhui}-rhui-rpms`, "rhel-8-baseos-rhui-rpms", [`${rhui}-rhui-rpms`, `${rhui}-debug-rhui-rpms`]],
  ];
  for (const [needed, base, disabled] of systems)
    test(`${needed} is enabled for the installation only`, async (t) => {
      const node = dnfNode(t, { enabled: [base], disabled, needed });
      await install([node], ["addon"]);
      assert.equal(node.read("installed"), `install --assumeyes --enablerepo=${needed} addon\n`);
    });

  test("is left alone if the enabled repositories have the packages", async (t) => {
    const node = dnfNode(t, { disabled: ["highavailability"] });
    await install([node], ["addon"]);
    assert.equal(node.read("installed"), "install --assumeyes addon\n");
  });

  test("is not defined, so dnf's error is reported", async (t) => {
    const node = dnfNode(t, { disabled: ["crb"], needed: "highavailability" });
    await assert.rejects(install([node], ["addon"]), { kind: "cluster", message: /No match for argument: addon/ });
  });
});

describe("an installation that would upgrade the stack of a running node", () => {
  const tables = {
    dnf4: `Dependencies resolved.
 Package    Arch    Version    Repository  Size
Installing:
 addon      x86_64  1-1.el9    ha         5.5 k
     replacing  sbd.x86_64 1.0-1.el9
Upgrading:
 libknet1-compress-bzip2-plugin
            x86_64  1.28-1.el9 ha         5.5 k
 zlib       x86_64  2-1.el9    baseos     5.4 k
Installing dependencies:
 corosync-qdevice x86_64 3-1.el9 ha       5.4 k

Transaction Summary
Upgrade  2 Packages
`,
    dnf5: `Package      Arch   Version      Repository   Size
Upgrading:
 libknet1-compress-bzip2-plugin x86_64 0:1.28-1.fc43 updates 5.5 KiB
   replacing libknet1-compress-bzip2-plugin x86_64 0:1.25-1.fc43 fedora 5.5 KiB
Installing:
 addon       x86_64 0:1-1.fc43   updates   5.5 KiB
   replacing sbd x86_64 0:1.0-1.fc43 fedora 5.5 KiB
 corosync-qdevice x86_64 0:3-1.fc43 updates 5.5 KiB

Transaction Summary:
 Upgrading:          1 package
`,
  };
  for (const [version, table] of Object.entries(tables))
    test(`is refused with ${version}, and in a preview from the cache`, async (t) => {
      const node = dnfNode(t, { table });
      const refusal = { kind: "conflict", message: /would also upgrade libknet1-compress-bzip2-plugin, sbd, which/ };
      const survey = await surveyOf([node], { packages: ["addon"] });
      await assert.rejects(previewInstalls(survey, planFor(survey)), refusal);
      assert.equal(node.read("calls"), "install --assumeno --cacheonly addon\n");
      await assert.rejects(install([node], ["addon"]), refusal);
      assert.equal(node.read("installed"), "");
    });
});

test("a name that an installed package provides is not missing", async (t) => {
  assert.deepEqual(await plannedPackages([dnfNode(t, {})], ["MTA", "addon"]), ["addon"]);
});
