/** Draws relay policies, and lists the dialogues that tell them apart. */
import type { Random } from "../../../harness/random";

export interface Dialogue {
  readonly client: string;
  readonly port: number;
  readonly writes: readonly string[];
}

export const tables = {
  senders: "friend@partner.example OK\nspammer@far.example REJECT\n",
  clients: "10.2.0.0/16 OK\n",
  domains: "relayed.example OK\n",
};

/** The sender's table comes first, so only smtpd_relay_restrictions keeps an outsider who claims that sender out. */
export const trustInSenders = "check_sender_access hash:/etc/postfix/senders, reject_unauth_destination";

export const commonSettings = `myhostname = mail.old.example
inet_protocols = ipv4
alias_maps = hash:/etc/aliases
smtpd_peername_lookup = no
smtpd_error_sleep_time = 0
in_flow_delay = 0`;

/** Returns a main.cf, and a further service for master.cf. */
export function drawPolicy(random: Random): { main: string; service: string } {
  const lines = [commonSettings];
  /** Returns the value, or a reference to a new parameter that nothing else uses. */
  const hide = (value: string, probability = 0.6): string => {
    if (!random.chance(probability)) return value;
    const inner = hide(value, 0.3);
    const name = `own_${lines.length}`;
    lines.push(`${name} = ${inner}`);
    return random.pick([`$${name}`, `\${${name}}`, `$(${name})`, `\${${name}?{$${name}}:{}}`, `\${stress:$${name}}`]);
  };
  const set = (name: string, probability: number, choices: readonly string[], start = ""): void => {
    if (random.chance(probability)) lines.push(`${name} = ${start}${hide(random.pick(choices))}`);
  };
  const partners = "check_client_access cidr:/etc/postfix/clients";
  const level = random.pick(["", "", "0", "1", "2", "3.6"]);
  if (level !== "") lines.push(`compatibility_level = ${level}`);
  set("mynetworks", 0.75, ["10.1.0.0/16", "!10.1.0.5 10.0.0.0/14", "cidr:/etc/postfix/clients"], "127.0.0.0/8 ");
  set("mynetworks_style", 0.4, ["host", "subnet"]);
  set("mydestination", 0.5, ["old.example", "localhost"], "$myhostname, ");
  set("relay_domains", 0.5, ["relayed.example", "hash:/etc/postfix/domains", ""]);
  set("parent_domain_matches_subdomains", 0.2, ["", "relay_domains"]);
  set("smtpd_relay_restrictions", 0.5, [
    "permit_mynetworks, reject_unauth_destination",
    `${partners}, permit_mynetworks, defer_unauth_destination`,
    trustInSenders,
  ]);
  // At level 0, Postfix refuses to run without one of the two lists.
  set("smtpd_recipient_restrictions", Number(level) < 1 ? 1 : 0.6, [
    `permit_mynetworks, ${trustInSenders}`,
    `${partners}, permit_mynetworks, reject_unauth_destination`,
  ]);
  set("smtpd_forbid_unauth_pipelining", 0.2, ["yes", "no"]);
  set("smtpd_forbid_bare_newline", 0.2, ["normalize", "no"]);
  const option = random.pick([
    () => `mynetworks=${hide("10.2.0.0/16")}`,
    () => `smtpd_relay_restrictions=${hide("permit_mynetworks,reject")}`,
    () => `smtpd_recipient_restrictions=${hide("reject_unauth_destination")}`,
  ])();
  return { main: `${lines.join("\n")}\n`, service: `2525 inet n - n - - smtpd -o ${option}\n` };
}

export const outsider = "10.9.0.9";
const recipients = ["far.example", "relayed.example", "sub.relayed.example", "old.example", "sub.mail.old.example"];
const crlf = (...lines: string[]): string[] => lines.map((line) => `${line}\r\n`);

/** The fourth reply is that to a recipient in a foreign domain. */
export const relayDialogue = (client: string, sender: string, port = 25): Dialogue => ({
  client,
  port,
  writes: crlf(
    "EHLO client.example",
    `MAIL FROM:<${sender}>`,
    ...recipients.map((to) => `RCPT TO:<root@${to}>`),
    "QUIT",
  ),
});

const envelope = crlf("EHLO client.example", "MAIL FROM:<a@far.example>", "RCPT TO:<root@mail.old.example>");

export const dialogues: readonly Dialogue[] = [
  ...["127.0.0.1", "10.1.0.5", "10.1.0.6", "10.2.0.5", outsider].flatMap((client) =>
    ["a@far.example", "friend@partner.example", "spammer@far.example"].flatMap((sender) =>
      [25, 2525].map((port) => relayDialogue(client, sender, port)),
    ),
  ),
  // A script that waits for no reply, and one that ends its message without carriage returns.
  { client: outsider, port: 25, writes: [[...envelope, "QUIT\r\n"].join("")] },
  { client: outsider, port: 25, writes: [...envelope, "DATA\r\n", "text\n.\nNOOP\r\n.\r\nQUIT\r\n"] },
];
