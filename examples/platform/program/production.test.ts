import assert from "node:assert/strict";
import { test } from "node:test";
import { runProgram } from "./mocks";

test("in production, an update may cause a reload at most", async () => {
  const { inputs } = await runProgram("production", { "mail:ip": "192.0.2.25", "mail:hostname": "mail.example.org" });
  assert.equal(inputs.smtp_ip?.maxDisruption, "reload");
  assert.equal(inputs.smtp_service?.maxDisruption, "reload");
});
