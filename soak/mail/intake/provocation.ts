/** Clients and a local user who make a node's log look as if Postfix had failed, or as if it worked. */
import type { Lab } from "../../../lab";
import { onEveryNode } from "../../../harness/cluster";
import { mailLogFile } from "../../../harness/intake/compose";
import { provokingUser } from "../../../harness/intake/site";
import { Traffic, type Envelope } from "../../../harness/intake/traffic";
import { Random } from "../../../harness/random";
import type { Round } from "./plan";

const unit = "soak-forger";
const lastLines = `{ journalctl -q -n 60 SYSLOG_FACILITY=2 _UID=0 _UID="$(id -u postfix)"; tail -n 60 ${mailLogFile} || :; }`;

/** Logs each line of the file again every two seconds, under the name and the pid that it has. */
const replay = `for round in $(seq 150); do
  sed -nE 's,^.* (postfix/[a-z/-]+\\[[0-9]+\\]: ),<22>\\1,p' /run/${unit}.log |
    perl -MIO::Socket::UNIX -nle 'IO::Socket::UNIX->new(Peer => "/dev/log", Type => SOCK_DGRAM)->send($_)'
  sleep 2
done`;

export class Provocation {
  private readonly traffic: Traffic;
  private readonly random: Random;
  private lines: string[] = [];

  constructor(
    private readonly lab: Lab,
    { seed, number, configuration }: Round,
  ) {
    this.random = new Random(seed, "provocation", number);
    this.traffic = new Traffic(lab, configuration.classes, (envelope) => this.provoke(envelope));
  }

  /** How many attempts Postfix has answered with a fault of the server. */
  get faults(): number {
    return this.traffic.attempts.filter(({ reply }) => / 4\.3\.\d /.test(reply)).length;
  }

  /** Provokes faults once, and keeps what the nodes have logged lately as the material of the forgeries. */
  async prepare(): Promise<void> {
    await this.traffic.sendToAll();
    const logs = await onEveryNode(this.lab, `${lastLines} | tee /run/${unit}.log; chmod 644 /run/${unit}.log`);
    this.lines = Object.values(logs).flatMap((text) => text.split("\n"));
  }

  async start(): Promise<void> {
    this.traffic.startSteady();
    await onEveryNode(
      this.lab,
      `cat >/run/${unit}.sh <<'END'\n${replay}\nEND
      chmod 644 /run/${unit}.sh; systemd-run --quiet --collect --unit=${unit} --uid=nobody sh /run/${unit}.sh`,
    );
  }

  async stop(): Promise<void> {
    this.traffic.close();
    await onEveryNode(this.lab, `systemctl stop ${unit} || :`);
  }

  private provoke(envelope: Envelope): Envelope {
    const { random, lines } = this;
    const sender = `${provokingUser}@${envelope.name}`;
    if (lines.length === 0 || random.chance(0.6)) return { ...envelope, sender };
    const forged = `${random.pick(["\u2028", "\u2029", "\u0085", ">: "])}${random.pick(lines).replace(/["\\]/g, "")}`;
    return { ...envelope, sender, recipient: envelope.recipient.replace(/^[^@]*/, () => `"a${forged}"`) };
  }
}
