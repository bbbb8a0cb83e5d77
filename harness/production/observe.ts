/** Reads the guide's set-up with other tools than those of the package. */
import type { Lab } from "../../lab";
import { waitUntil } from "../../lab/wait";
import { adminHost, monitoringHost, runOn } from "./guide";

export const serialCommand = "openssl x509 -noout -serial";

/** Returns the serial number of certbot's newest certificate. */
export const issuedSerial = (lab: Lab): Promise<string> =>
  runOn(lab, adminHost, `${serialCommand} </etc/letsencrypt/live/mail.example.org/cert.pem`);

/** Returns the serial number of the certificate that a client gets. */
export function servedSerial(lab: Lab): Promise<string> {
  const client = `timeout 60 openssl s_client -starttls smtp -connect ${lab.floatingAddress}:25 </dev/null 2>/dev/null`;
  return runOn(lab, adminHost, `${client} | ${serialCommand}`);
}

/** Returns the alerts that are pending or fire, or "no data" until Prometheus has scraped all targets. */
export async function readAlerts(lab: Lab): Promise<string[]> {
  // Each node is a target, and so is the floating address.
  const query = `all="count(up) == $(grep -o :9664 /etc/prometheus/prometheus.yml | wc -l) + 1"
    promtool query instant -o json http://localhost:9090 "ALERTS and on () $all or absent($all)"`;
  const series = JSON.parse(await runOn(lab, monitoringHost, query)) as { metric: Record<string, string> }[];
  return series
    .map(({ metric: { alertname = "no data", resource, node = resource } }) =>
      node ? `${alertname} on ${node}` : alertname,
    )
    .sort();
}

/** Waits until Prometheus has exactly these alerts. */
export async function awaitAlerts(lab: Lab, ...expected: string[]): Promise<void> {
  const look = async (): Promise<string | undefined> => {
    const alerts = (await readAlerts(lab)).join(", ");
    return alerts === expected.toSorted().join(", ") ? undefined : `it has [${alerts}]`;
  };
  await waitUntil(`the alerts [${expected.join(", ")}]`, () => look().catch(String), {
    timeoutMs: 360_000,
    intervalMs: 3000,
  });
}
