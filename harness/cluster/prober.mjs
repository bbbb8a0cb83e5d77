// Asks an address for its SMTP banner again and again; one line of JSON for each answer. It ends with its stdin.
import { connect } from "node:net";
import { setInterval } from "node:timers";
import { setTimeout } from "node:timers/promises";

// prober.ts describes the settings.
const { host, port, pauseMs, connectMs, greetingMs, overlaps } = JSON.parse(process.argv[2]);
process.stdin.resume().on("end", () => process.exit(0));

/** The banner; an error when there is none in time. */
function ask() {
  return new Promise((resolve, reject) => {
    let said = "";
    const socket = connect({ host, port });
    socket.setTimeout(connectMs, () => socket.destroy(new Error("no answer")));
    socket.on("connect", () => socket.setTimeout(greetingMs));
    socket.setEncoding("utf8").on("data", (text) => {
      said += text;
      if (!said.includes("\n")) return;
      socket.end("QUIT\r\n");
      resolve(said.trim());
    });
    socket.on("error", reject);
    socket.on("close", () => reject(new Error("closed without a banner")));
  });
}

async function probe() {
  const t = Date.now() / 1000;
  const answer = await ask().then(
    (banner) => ({ ok: banner.startsWith("220"), banner }),
    (error) => ({ ok: false, banner: error.message }),
  );
  console.log(JSON.stringify({ t, endedMs: Date.now(), ...answer }));
}

if (overlaps) setInterval(probe, pauseMs);
else
  for (;;) {
    await probe();
    await setTimeout(pauseMs);
  }
