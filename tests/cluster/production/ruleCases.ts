/** The cases of contrib/prometheus/mail.rules.yml for `promtool test rules`: clusters with and without a gate. */

/** The values of the HA cluster exporter's series, by their name without "ha_cluster_" and with their own labels. */
type Metrics = Readonly<Record<string, number>>;

const votes = (total: number, quorum: number): Metrics => ({
  'corosync_quorum_votes{type="total_votes"}': total,
  'corosync_quorum_votes{type="quorum"}': quorum,
});
const agent = (id: string, role = "started"): Metrics => ({
  [`pacemaker_resources{resource="${id}",agent="ocf:pulumi-pacemaker:${id}",clone="",managed="true",role="${role}",status="active"}`]:
    Number(role === "started"),
});
const unfenced: Metrics = { "pacemaker_stonith_enabled{}": 0, ...agent("smtp_grace") };
const gated: Metrics = { ...unfenced, ...agent("smtp_gate") };
const unclean: Metrics = { 'pacemaker_nodes{node="node-01",status="unclean"}': 1 };
const attribute = (name: string, value: string): Metrics => ({
  [`pacemaker_node_attributes{node="node-01",name="${name}",value="${value}"}`]: 1,
});

/** Each case is a cluster of its own, so a gate must not silence the alerts of another cluster. */
const cases: Readonly<Record<string, readonly [Metrics, ...alerts: string[]]>> = {
  "fencing is merely off": [{ ...unfenced, ...votes(3, 2) }, "MailFencingFails"],
  "two of three fenced nodes": [{ ...votes(2, 2), ...unclean }, "MailNoStandby", "MailNodeUnclean"],
  "two gated nodes": [{ ...gated, ...votes(2, 1), ...attribute("smtp_check_gate", "taken") }],
  "two of three gated nodes": [{ ...gated, ...votes(2, 2) }],
  "a gated node without Pacemaker": [{ ...gated, ...votes(2, 1), ...unclean }],
  "a closed gate": [{ ...unfenced, ...agent("smtp_gate", "stopped"), ...attribute("smtp_check_gate", "served") }],
  "the last gated node": [{ ...gated, ...votes(1, 2) }, "MailNoStandby"],
  "a gated node without a standby": [{ ...gated, ...attribute("smtp_check_alerts", "no-standby") }, "MailNoStandby"],
  "a refused node": [{ ...gated, ...attribute("smtp_check_alerts", "hop-refuses") }, "MailHopRefuses"],
};

export function ruleTestFile(rulesPath: string): string {
  const inputs = Object.entries(cases).flatMap(([cluster, [metrics]]) =>
    Object.entries(metrics).map(([name, value]) => ({
      series: `ha_cluster_${name.replace("{", `{cluster="${cluster}",`)}`,
      values: `${value}+0x30`,
    })),
  );
  const expected = Object.entries(cases).flatMap(([cluster, [, ...alerts]]) =>
    alerts.map((alert) => ({ labels: `{cluster="${cluster}",alertname="${alert}"}`, value: 1 })),
  );
  const expr = 'count by (cluster, alertname) (ALERTS{alertstate="firing"})';
  const suite = {
    rule_files: [rulesPath],
    tests: [
      { interval: "1m", input_series: inputs, promql_expr_test: [{ expr, eval_time: "20m", exp_samples: expected }] },
    ],
  };
  return JSON.stringify(suite);
}
