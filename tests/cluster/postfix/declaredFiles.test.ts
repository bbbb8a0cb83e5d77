/** What the check of a configuration sees, on the real Postfix of Debian 12 and 13. The cluster around it is in memory. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { newInstallation, type Installation } from "../../../harness/postfix/installation";
import { labObstacles, obstaclesMessage } from "../../../lab";
import { resourceTypes } from "../../../provider/src/registry";
import type { Host } from "../../../provider/src/ssh/exec";
import { startRun } from "../../support/deployment";

const obstacles = labObstacles();
const needsRoot = { skip: obstacles.length > 0 && obstaclesMessage(obstacles) };

const file = (content: string) => ({ content, owner: "root", group: "root", mode: "0644" });

/** "postfix check" runs on a terminal. */
const withTerminals = `mkdir -p /dev/pts; mount -n -t devpts -o newinstance devpts /dev/pts; ln -sf pts/ptmx /dev/ptmx; exec "$@"`;

/** Returns the error of the preview, or an empty text. */
async function refusal({ exec }: Installation, declared: object, secrets: readonly string[] = []): Promise<string> {
  const connection = { hosts: ["node-01"] };
  // Two commands at once would mount the same overlay.
  let last: Promise<unknown> = Promise.resolve();
  const inTurn: Host["exec"] = (argv, options) => {
    const result = last.then(() => exec(["sh", "-ec", withTerminals, "sh", ...argv], String(options?.stdin ?? "")));
    last = result;
    return result;
  };
  const run = startRun((_, address) => Promise.resolve({ address, label: address, exec: inTurn }));
  run.secrets.add(() => secrets);
  const inputs = { connection, resourceId: "conf", trial: false, ...declared };
  const request = { session: run.session(connection), inputs, previous: undefined };
  return resourceTypes
    .get("postfixConfiguration")!
    .preflight(request)
    .then(() => "", String);
}

for (const suite of ["bookworm", "trixie"] as const) {
  test(`the check reads the declared files, and not those of the node (${suite})`, needsRoot, async (t) => {
    const node = await newInstallation(t, suite, "node-01");
    await node.sh("rm /etc/mailname; postconf -X myorigin");
    const listing = () => node.sh("ls -A /etc /etc/postfix /run; cat /etc/postfix/main.cf");
    const before = await listing();
    const maps = { transport: file("a.example smtp:\n") };
    const origin = (path: string) => ({ main: { myorigin: path }, maps, files: { [path]: file("example.org\n") } });
    for (const path of ["/etc/mailname", "/etc/postfix/origin"]) assert.equal(await refusal(node, origin(path)), "");
    assert.equal(await listing(), before);
    assert.match(await refusal(node, { main: { myorigin: "/etc/mailname" } }), /\/etc\/mailname: cannot open file/);

    await node.sh("echo example.org >/etc/mailname");
    const emptied = { ...origin("/etc/mailname"), files: { "/etc/mailname": file("") } };
    assert.match(await refusal(node, emptied), /fatal: .*(mailname|myorigin)/);
  });

  test(`a new reference to an undefined variable is refused (${suite})`, needsRoot, async (t) => {
    const node = await newInstallation(t, suite, "node-01");
    const text = await refusal(
      node,
      {
        main: {
          mynetworks: "127.0.0.0/8 $office",
          inet_interfaces: "127.0.0.1 ${own}",
          smtp_sasl_password_maps: "static:me:a$canary",
          mail_name: "b$canary2",
        },
        master: { "submission/inet": "n - y - - smtpd -o smtpd_client_restrictions=$(clients)" },
      },
      ["b$canary2"],
    );
    assert.match(text, /mynetworks refers to \$office, which is not defined/);
    assert.match(text, /inet_interfaces refers to \$own,/);
    assert.match(text, /submission\/inet refers to \$clients,/);
    assert.match(text, /smtp_sasl_password_maps refers to a variable/);
    assert.match(text, /mail_name refers to a variable/);
    assert.doesNotMatch(text, /canary/);

    await node.sh("postconf -e 'relay_domains = $old' 'mydestination = $ours' ours=example.org");
    assert.match(await refusal(node, { main: { ours: null } }), /mydestination refers to \$ours,/);
    const harmless = {
      main: {
        relay_domains: "$old example.net",
        mynetworks: "127.0.0.0/8 $office",
        office: "",
        smtpd_banner: "$myhostname $$5 ${note?($note)} ${stress?busy} $port",
        luser_relay: "$user@example.org",
      },
      master: { "submission/inet": "n - y - - smtpd -o port=587" },
    };
    assert.equal(await refusal(node, harmless), "");
  });
}
