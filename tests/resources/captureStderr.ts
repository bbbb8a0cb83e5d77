import { afterEach, beforeEach, mock } from "node:test";

/** What the provider has written to stderr during the current test. */
export interface CapturedStderr {
  text: string;
}

/** Captures stderr separately for each test of the file, and restores all mocks after each test. */
export function captureStderr(): CapturedStderr {
  const captured: CapturedStderr = { text: "" };
  beforeEach(() => {
    captured.text = "";
    mock.method(process.stderr, "write", (text: string) => {
      captured.text += text;
      return true;
    });
  });
  afterEach(() => mock.restoreAll());
  return captured;
}
