import assert from "node:assert/strict";
import { test } from "node:test";
import {
  containsSecret,
  isSecretInput,
  isSecretOption,
  formatRedactedPairs,
} from "../../../provider/src/pacemaker/model/secrets";

test("isSecretOption recognizes secret options by name", () => {
  for (const name of [
    "passwd",
    "apikey",
    "api_token",
    "hexadecimal_kg",
    "erlang_cookie",
    "auth_key",
    "api-key",
    "credentials",
  ])
    assert.ok(isSecretOption(name), name);
  for (const name of ["ip", "username", "key_file", "cipher", "erlang_cookie_file"])
    assert.ok(!isSecretOption(name), name);
});

test("containsSecret finds credentials embedded in a value, and ignores similar harmless values", () => {
  for (const value of [
    "username=mail,password=canary",
    "-e SECRET_KEY=canary -e MYSQL_PWD=canary",
    `{"api-key": "canary"}`,
    "check --db-password canary",
    "mysql -u check -pcanary -e 'select 1'",
    "curl -s -u check:canary http://localhost/",
    "https://check:canary@192.0.2.9/",
    "https://hooks.example.org/canary",
    "Authorization: Bearer canary",
    "Authorization: Basic canary",
    // ocf:heartbeat:dnsupdate, nsupdate_opts
    "-y hmac-sha256:ddns:canary==",
    "-v -y ddns:canary",
    // ocf:heartbeat:pgagent, connection_string; pgsql, restore_command
    "host=db user=agent password=canary dbname=postgres",
    "PGPASSWORD=canary scp backup:%f %p",
    // ocf:heartbeat:anything, cmdline_options; of containers, run_opts
    "--config /etc/x --password=canary",
    "-u check -p canary",
    "-e ENCRYPTION_KEY=canary",
    "-e DB_PW=canary",
    "-u check:canary",
    "--interval 5 --auth check:canary",
    "check:canary@tcp(192.0.2.9:3306)/app",
    "AccountName=backup;AccountKey=canary==",
    "https://store.example.org/backup?sig=canary",
    "jdbc:oracle:thin:check/canary@192.0.2.9:1521",
    "sip:check:canary@192.0.2.9",
    "username=mail%canary,vers=3.0",
    "smbclient -U mail%canary //192.0.2.9/share",
    "ipmitool -H 192.0.2.9 -U admin -P canary power status",
    "snmpget -v1 -c canary 192.0.2.9",
    "-----BEGIN OPENSSH PRIVATE KEY-----\\ncanary",
  ])
    assert.ok(containsSecret(value), value);
  for (const value of [
    "rw,noatime",
    "/etc/passwd",
    "-v /srv:/srv --user 1000:1000 -p 80:80",
    "ssh://root@192.0.2.9/",
    "/usr/sbin/mysqld",
    "-p 127.0.0.1:8080:80 -p 53:53/udp -p [::1]:80:80",
    "-f /etc/x.conf -p /run/x.pid --ssl_key=/etc/ssl/x.key",
    "mkdir -p /run/x; ps -p $PID",
    "sip:check@192.0.2.9",
    "docker.io/library/nginx:1.27@sha256:0123",
    "iqn.2020-01.org.example:storage.disk1",
    "node-01:1;node-02:2",
    "-k /etc/ddns.key -y",
  ])
    assert.ok(!containsSecret(value), value);
});

test("formatRedactedPairs shows every option name and redacts secret values", () => {
  assert.equal(
    formatRedactedPairs({ level: "20", passwd: "canary", url: "http://a:canary@b/" }),
    "level=20 passwd=(a secret) url=(a secret)",
  );
});

test("an alert path that contains 'webhook' is not a secret, but a webhook URL is", () => {
  const path = "/var/lib/pacemaker/alerts/webhook.sh";
  assert.ok(!isSecretInput("path", path, undefined));
  assert.ok(isSecretInput("value", "https://example.org/webhook/a1", undefined));
});
