import assert from "node:assert/strict";
import test from "node:test";

import { mirrorAmong, proxyOptions } from "../../lab/base";

test("the base comes from the mirror of this machine, and from no installation medium", () => {
  const targets = [
    "Docker|Docker CE|stable|https://download.docker.com/linux/debian",
    "Debian|Debian|main|cdrom://[Debian GNU/Linux 12.5.0 _Bookworm_]",
    "Debian|Debian-Security|main|http://deb.example/debian-security",
    "Debian|Debian|main|http://deb.example/debian",
    "Debian|Debian|main|http://other.example/debian",
    "",
  ];
  assert.deepEqual(mirrorAmong(targets.join("\n")), ["http://deb.example/debian"]);
  assert.deepEqual(mirrorAmong(targets.slice(0, 3).join("\n")), []);
});

test("the base is fetched through the proxy of this machine's apt", () => {
  const configuration = `Acquire "";
Acquire::Languages "none";
Acquire::http "";
Acquire::http::Proxy "http://proxy.example:3128";
Acquire::http::Proxy::deb.example "DIRECT";
Acquire::https::Proxy-Auto-Detect "/usr/bin/auto-apt-proxy";
`;
  assert.deepEqual(proxyOptions(configuration), [
    '--aptopt=Acquire::http::Proxy "http://proxy.example:3128";',
    '--aptopt=Acquire::http::Proxy::deb.example "DIRECT";',
    '--aptopt=Acquire::https::Proxy-Auto-Detect "/usr/bin/auto-apt-proxy";',
  ]);
});
