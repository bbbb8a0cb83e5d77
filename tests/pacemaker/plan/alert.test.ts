import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import {
  readAlert,
  planAlert,
  planAlertDeletion,
  type DeclaredAlert,
} from "../../../provider/src/pacemaker/plan/alert";
import { formatCommand } from "../../../provider/src/pacemaker/pcs/commands";
import { cibWith } from "../model/fixtures";

const cib = parseCib(
  cibWith(`<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>`).replace(
    "</configuration>",
    `<alerts><alert id="mail" path="/opt/mail" description="on call">
       <select><select_nodes/></select>
       <instance_attributes id="mail-options"><nvpair id="mail-from" name="from" value="x"/><nvpair id="mail-theirs" name="theirs" value="1"/></instance_attributes>
       <recipient id="mail-recipient" value="one@mail.example"><meta_attributes id="r-meta"><nvpair id="r-timeout" name="timeout" value="10s"/></meta_attributes></recipient>
       <recipient id="theirs" value="two@mail.example"/>
     </alert></alerts></configuration>`,
  ),
);

const recipient = (value: string, meta = {}, options = {}) => ({ value, meta, options });
const declared: DeclaredAlert = {
  id: "mail",
  path: "/opt/mail",
  description: "on call",
  options: { from: "x" },
  meta: {},
  recipients: [recipient("one@mail.example", { timeout: "10s" })],
};

test("an alert's options are compared as text, and its timeout as a duration", () => {
  const changes = (given: Partial<DeclaredAlert>) => planAlert(cib, { ...declared, ...given }, declared, false).length;
  assert.equal(changes({ options: { from: "x", theirs: "yes" } }), 1);
  assert.equal(changes({ recipients: [recipient("one@mail.example", { timeout: "10" })] }), 0);
});

const commands = (given: Partial<DeclaredAlert>, previous?: Partial<DeclaredAlert>, adopts = false) =>
  planAlert(cib, { ...declared, ...given }, previous && { ...declared, ...previous }, adopts);
const plan = (...given: Parameters<typeof commands>) => commands(...given).map((command) => command.join(" "));

const written = (text: string) =>
  `cibadmin --modify --allow-create --xml-text <configuration><alerts>${text}</alerts></configuration>`;
const gone = (xpath: string) => `cibadmin --delete-all --force --xpath //alerts${xpath}`;

describe("an alert", () => {
  test("hides a recipient address that may be a secret", () => {
    const hook = "https://hooks.example.com/canary";
    const theirs = parseCib(cib.text.replace("two@mail.example", hook));
    assert.deepEqual(planAlertDeletion(theirs, declared).kept.slice(0, 1), ["the recipient theirs"]);
    const recipients = [recipient(hook)];
    assert.throws(
      () => commands({ recipients }),
      ({ message }: Error) => /it has no recipient #1/.test(message) && !message.includes("canary"),
    );
    for (const command of commands({ recipients }, {})) assert.doesNotMatch(formatCommand(command), /canary/);
  });

  test("is created with its recipients, without showing any option value", () => {
    const made = commands({
      id: "new",
      options: { password: "canary" },
      meta: { timeout: "9s" },
      recipients: [recipient("a"), recipient("b", {}, { x: "1" })],
    });
    assert.deepEqual(
      made.map((command) => command.join(" ")),
      [
        written(
          `<alert id="new" path="/opt/mail" description="on call">` +
            `<instance_attributes id="new-instance_attributes"><nvpair id="new-instance_attributes-password" name="password" value="canary"/></instance_attributes>` +
            `<meta_attributes id="new-meta_attributes"><nvpair id="new-meta_attributes-timeout" name="timeout" value="9s"/></meta_attributes>` +
            `<recipient id="new-recipient" value="a"></recipient>` +
            `<recipient id="new-recipient-1" value="b"><instance_attributes id="new-recipient-1-instance_attributes"><nvpair id="new-recipient-1-instance_attributes-x" name="x" value="1"/></instance_attributes></recipient></alert>`,
        ),
      ],
    );
    assert.doesNotMatch(made.map((one) => formatCommand(one)).join(), /canary/);
  });

  test("is left unchanged if everything declared matches", () => {
    assert.deepEqual(plan({}), []);
    assert.deepEqual(plan({ description: undefined, options: {} }), []);
  });

  test("is updated without removing what others have added", () => {
    assert.deepEqual(plan({ path: "/opt/new", options: {}, recipients: [recipient("three")] }, {}), [
      written(`<alert id="mail" path="/opt/new"><recipient id="mail-recipient-1" value="three"></recipient></alert>`),
      gone(`//nvpair[@id="mail-from"]`),
      gone(`/alert/recipient[@id="mail-recipient"]`),
    ]);
    assert.deepEqual(plan({ recipients: [recipient("one@mail.example", { timeout: "20s" })] }, {}), [
      written(
        `<alert id="mail" path="/opt/mail"><recipient id="mail-recipient" value="one@mail.example">` +
          `<meta_attributes id="r-meta"><nvpair id="r-timeout" name="timeout" value="20s"/></meta_attributes></recipient></alert>`,
      ),
    ]);
  });

  test("never writes its values to a set that has a rule, whatever the set's id is", () => {
    const ruled = parseCib(
      cib.text.replace(
        "<select>",
        `<meta_attributes id="mail-meta_attributes"><rule id="by-night"><date_expression id="night" operation="date_spec"/></rule>` +
          `<nvpair id="mail-night" name="enabled" value="false"/></meta_attributes><select>`,
      ),
    );
    assert.deepEqual(
      planAlert(ruled, { ...declared, meta: { enabled: "true" } }, declared, false).map((command) => command.join(" ")),
      [
        written(
          `<alert id="mail" path="/opt/mail"><meta_attributes id="mail-meta_attributes-1">` +
            `<nvpair id="mail-meta_attributes-1-enabled" name="enabled" value="true"/></meta_attributes></alert>`,
        ),
      ],
    );
  });

  test("is refused if it exists and differs, without showing an option value", () => {
    const other = {
      path: "/opt/x",
      options: { from: "canary" },
      recipients: [recipient("one@mail.example", { timeout: "1s" }), recipient("z")],
    };
    assert.throws(
      () => plan(other),
      (error: Error) =>
        !error.message.includes("canary") &&
        /- its path is \/opt\/mail, but the program declares \/opt\/x\n- its option from differs from the declared value\n- the recipient one@mail\.example's timeout is 10s, but the program declares 1s\n- it has no recipient z\n/.test(
          error.message,
        ),
    );
    assert.equal(plan(other, undefined, true).length, 1);
    assert.throws(() => plan({ id: "a" }), /a: .* already uses this id for a <primitive>/);
  });

  test("is deleted with its declared parts, and is kept if others have added to it", () => {
    const removed = (given: Partial<DeclaredAlert>) => {
      const { commands: all, kept } = planAlertDeletion(cib, { ...declared, ...given });
      return { commands: all.map((command) => command.join(" ")), kept };
    };
    assert.deepEqual(removed({}), {
      commands: [
        written(`<alert id="mail" path="/opt/mail" description=""></alert>`),
        gone(`//nvpair[@id="mail-from"]`),
        gone(`/alert/recipient[@id="mail-recipient"]`),
      ],
      kept: ["the recipient two@mail.example", "the option theirs", "a filter"],
    });
    assert.deepEqual(removed({ id: "gone" }), { commands: [], kept: [] });
    const plain = parseCib(cib.text.replace(/<select>.*<\/select>/, ""));
    const whole = {
      ...declared,
      options: { from: "x", theirs: "1" },
      recipients: [recipient("one@mail.example"), recipient("two@mail.example")],
    };
    assert.deepEqual(planAlertDeletion(plain, whole), { commands: [gone(`/alert[@id="mail"]`).split(" ")], kept: [] });
    assert.equal(readAlert(cib, "mail")?.recipients.length, 2);
  });
});
