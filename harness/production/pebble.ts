/** A certificate authority and a DNS provider for certbot, on the loopback interface of the admin host. */
import { appendFileSync, writeFileSync } from "node:fs";
import { eventually } from "../cluster";
import type { Lab } from "../../lab";
import { adminHost, pathOn, runOn } from "./guide";

const directory = "https://127.0.0.1:14000/dir";

const certbotSettings = `
server = ${directory}
no-verify-ssl = true
non-interactive = true
no-random-sleep-on-renew = true
agree-tos = true
email = postmaster@example.org
no-eff-email = true
authenticator = manual
preferred-challenges = dns
manual-auth-hook = sh /root/publish.sh
`;

const publishRecord = String.raw`curl -sf 127.0.0.1:8055/set-txt -d "{\"host\": \"_acme-challenge.$CERTBOT_DOMAIN.\", \"value\": \"$CERTBOT_VALIDATION\"}"`;

export async function startPebble(lab: Lab): Promise<void> {
  appendFileSync(pathOn(lab, adminHost, "etc/letsencrypt/cli.ini"), certbotSettings);
  writeFileSync(pathOn(lab, adminHost, "root/publish.sh"), publishRecord);
  await runOn(
    lab,
    adminHost,
    `apt-get install --yes pebble curl
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout /root/pebble.key -out /root/pebble.pem
    systemd-run pebble-challtestsrv -dns01 127.0.0.1:8053 -management 127.0.0.1:8055 -http01= -https01= -tlsalpn01=`,
  );
  const pebble = {
    listenAddress: "127.0.0.1:14000",
    certificate: "/root/pebble.pem",
    privateKey: "/root/pebble.key",
    certificateValidityPeriod: 90 * 86400,
  };
  writeFileSync(pathOn(lab, adminHost, "root/pebble.json"), JSON.stringify({ pebble }));
  const variables = "-E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0";
  await runOn(lab, adminHost, `systemd-run ${variables} pebble -config /root/pebble.json -dnsserver 127.0.0.1:8053`);
  await eventually("pebble to answer", () => runOn(lab, adminHost, `curl -skf ${directory}`));
}
