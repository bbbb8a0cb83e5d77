import test, { describe } from "node:test";
import assert from "node:assert/strict";
import {
  wrappedInstances,
  hasUnitSuffix,
  parseActiveUnits,
  parseUnitIds,
  parseInstallSection,
  parseUnit,
  unitProperties,
  findUnitWithAlias,
} from "../../../provider/src/pacemaker/model/unit";
import { suites, unitFixture } from "./fixtures";

test("a quoted unit name with a backslash is unquoted when a list is parsed", () => {
  const text = String.raw`RequiredBy="srv-web\\x2ddata.mount" b.service`;
  assert.deepEqual(parseUnit("x", text).stops, [String.raw`srv-web\x2ddata.mount`, "b.service"]);
});

test("Debian 12's postfix is a wrapper around one instance", () => {
  const unit = parseUnit("postfix", unitFixture("bookworm", "postfix"));
  assert.deepEqual(unit, {
    name: "postfix",
    names: ["postfix.service"],
    loadState: "loaded",
    isEnabled: false,
    isActive: false,
    isWrapper: true,
    starts: ["postfix@-.service", "sysinit.target", "system.slice"],
    startedBy: [],
    startLinks: [],
    stops: ["postfix@-.service"],
    partOf: [],
    conflicts: ["exim4.service", "shutdown.target", "sendmail.service"],
    triggeredBy: [],
    isScript: false,
  });
  assert.deepEqual(wrappedInstances(unit), ["postfix@-"]);
});

test("Debian 12's instance is not enabled on its own: its wrapper's generator pulls it in", () => {
  const unit = parseUnit("postfix@-.service", unitFixture("bookworm", "postfix@-"));
  assert.deepEqual(unit, {
    name: "postfix@-",
    names: ["postfix@-.service"],
    loadState: "loaded",
    isEnabled: false,
    isActive: false,
    isWrapper: false,
    starts: ["network-online.target", "sysinit.target", "system-postfix.slice"],
    startedBy: ["postfix.service"],
    startLinks: [{ by: "postfix.service", setting: "Wants" }],
    stops: [],
    partOf: ["postfix.service"],
    conflicts: ["shutdown.target"],
    triggeredBy: [],
    isScript: false,
  });
  assert.deepEqual(wrappedInstances(unit), []);
});

test("Debian 13's postfix is a real unit", () => {
  const unit = parseUnit("postfix", unitFixture("trixie", "postfix"));
  assert.deepEqual(unit, {
    name: "postfix",
    names: ["postfix.service"],
    loadState: "loaded",
    isEnabled: true,
    isActive: true,
    isWrapper: false,
    starts: ["sysinit.target", "system.slice"],
    startedBy: ["multi-user.target"],
    startLinks: [{ by: "multi-user.target", setting: "Wants" }],
    stops: [],
    partOf: [],
    conflicts: ["postfix@-.service", "shutdown.target"],
    triggeredBy: [],
    isScript: false,
  });
  assert.deepEqual(wrappedInstances(unit), []);
});

for (const suite of suites)
  describe(suite, () => {
    test("a unit that does not exist is parsed as not-found", () => {
      const unit = parseUnit("nosuch", unitFixture(suite, "nosuch"));
      assert.deepEqual(unit, {
        name: "nosuch",
        names: ["nosuch.service"],
        loadState: "not-found",
        isEnabled: false,
        isActive: false,
        isWrapper: false,
        starts: [],
        startedBy: [],
        startLinks: [],
        stops: [],
        partOf: [],
        conflicts: [],
        triggeredBy: [],
        isScript: false,
      });
    });

    test("the recorded systemctl output has every requested property", () => {
      const text = unitFixture(suite, "ssh");
      for (const property of unitProperties) assert.match(text, new RegExp(`^${property}=`, "m"));
    });
  });

test("ActiveState determines isActive, and UnitFileState determines isEnabled", () => {
  const unit = (lines: string) => parseUnit("x", lines);
  for (const state of ["active", "activating", "deactivating", "reloading", "maintenance"])
    assert.equal(unit(`ActiveState=${state}`).isActive, true, state);
  for (const state of ["inactive", "failed", ""]) assert.equal(unit(`ActiveState=${state}`).isActive, false, state);
  for (const [state, enabled] of [
    ["enabled", true],
    ["enabled-runtime", false],
    ["disabled", false],
    ["static", false],
    ["masked", false],
    ["indirect", false],
    ["generated", false],
  ] as const)
    assert.equal(unit(`UnitFileState=${state}`).isEnabled, enabled, state);
});

test("a generated unit is read as a SysV init script, and TriggeredBy as a list of units", () => {
  const unit = parseUnit("x", "UnitFileState=generated\nTriggeredBy=x.socket x.timer\n");
  assert.equal(unit.isScript, true);
  assert.deepEqual(unit.triggeredBy, ["x.socket", "x.timer"]);
});

test("hasUnitSuffix recognizes names that end in a unit type", () => {
  for (const name of ["a.service", "a.b.socket", "a@-.timer", "a-b.mount"])
    assert.equal(hasUnitSuffix(name), true, name);
  for (const name of ["a", "a.b", "postfix@-", ".service"]) assert.equal(hasUnitSuffix(name), false, name);
});

test("a property value that contains = is read in full", () => {
  assert.deepEqual(parseUnit("x", "Wants=a=b.service c.service\n").starts, ["a=b.service", "c.service"]);
});

test("parseActiveUnits returns the active and activating units", () => {
  assert.deepEqual(
    parseActiveUnits(
      "Id=a.service\nActiveState=active\n\nId=b.service\nActiveState=inactive\n\nId=c.service\nActiveState=activating\n",
    ),
    ["a.service", "c.service"],
  );
});

test("parseInstallSection reads Also, Alias and UpheldBy, and applies a reset in a drop-in", () => {
  assert.deepEqual(
    parseInstallSection(
      [
        "# /usr/lib/systemd/system/x.service",
        "[Install]",
        "WantedBy=multi-user.target",
        "Also=x.socket  x-clean.timer",
        "Alias=y.service",
        "UpheldBy=a.target",
        "# /etc/systemd/system/x.service.d/a.conf",
        "[Install]",
        "Alias=",
        " Alias = z.service z@%i.service",
      ].join("\n"),
    ),
    { also: ["x.socket", "x-clean.timer"], aliases: ["z.service"], upheldBy: ["a.target"] },
  );
});

test("wrappedInstances returns only the service instances of the wrapper's own template", () => {
  const wrapper = (wants: string) =>
    wrappedInstances(parseUnit("pg", `Type=oneshot\nRemainAfterExit=yes\nWants=${wants}\n`));
  assert.deepEqual(wrapper("pg@15-main.service pg@16-main.service"), ["pg@15-main", "pg@16-main"]);
  assert.deepEqual(wrapper("other@-.service network.target"), []);
  assert.deepEqual(wrapper("pg@15-main.service network.target"), ["pg@15-main"]);
  assert.deepEqual(wrapper("pg@15-main.socket"), []);
});

test("an alias is read as the unit that it names", () => {
  const unit = parseUnit("mysqldemo", "Id=maria.service\nNames=maria.service mysqldemo.service\nLoadState=loaded\n");
  assert.equal(unit.name, "maria");
  assert.deepEqual(unit.names, ["maria.service", "mysqldemo.service"]);
});

test("stops lists the units from every property that propagates a stop, without duplicates", () => {
  const text =
    "RequiredBy=a.service b.service\nRequisiteOf=c.service\nBoundBy=d.service\nConsistsOf=a.service\nPropagatesStopTo=e.mount\n";
  assert.deepEqual(parseUnit("x", text).stops, ["a.service", "b.service", "c.service", "d.service", "e.mount"]);
});

test("parseUnitIds returns each unit's primary name, or undefined if the unit is not found", () => {
  const text =
    "Id=maria.service\nLoadState=loaded\n\nId=nosuch.service\nLoadState=not-found\n\nLoadState=masked\nId=off.service\n";
  assert.deepEqual(parseUnitIds(text), ["maria.service", undefined, "off.service"]);
  assert.deepEqual(parseUnitIds(""), []);
});

test("findUnitWithAlias resolves an alias from the Alias lines of unit files", () => {
  const found = [
    "/lib/systemd/system/mariadb.service:Alias=mysql.service mysqld.service",
    "/etc/systemd/system/old.service.d/names.conf:Alias = older.service",
    "/lib/systemd/system/getty@.service:Alias=autovt@.service",
    "/lib/systemd/system/self.service:Alias=self.service",
  ].join("\n");
  for (const [alias, unit] of [
    ["mysqld.service", "mariadb.service"],
    ["older.service", "old.service"],
    ["autovt@tty5.service", "getty@tty5.service"],
    ["mysql", undefined],
    ["self.service", undefined],
    ["nosuch@1.service", undefined],
  ] as const)
    assert.equal(findUnitWithAlias(alias, found), unit, alias);
});
