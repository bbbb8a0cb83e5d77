import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { decodeText, recoverText, withUnixLineEnds } from "../../provider/src/common/textEncoding";
import { savedAs } from "../support/encodings";

const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");

test("a file in any encoding is decoded to the text that was saved", () => {
  fc.assert(
    fc.property(fc.array(fc.string({ unit: "grapheme" })), (lines) => {
      const clean = ["#", ...lines, ""].join("\n");
      for (const save of Object.values(savedAs)) {
        const { text, problem } = decodeText(save(clean));
        assert.deepEqual([withUnixLineEnds(text), problem], [clean, undefined]);
      }
    }),
  );
});

test("UTF-16 that was read as UTF-8 is recovered if no byte was replaced", () => {
  for (const text of ["", "a Привет\r\n"]) assert.deepEqual(recoverText(utf16(text).toString()), { text });
  for (const [text, line] of [
    ["a\r\nb\r\nü\r\n", 3],
    ["Привет", 1],
  ] as const)
    assert.equal(
      recoverText(utf16(text).toString()).problem,
      `is UTF-16 that was read as UTF-8, which has destroyed a character in line ${line}. Save it as UTF-8`,
    );
});

test("files in UTF-16 may be joined", () => {
  assert.deepEqual(decodeText(Buffer.concat([utf16("a\n"), utf16("b\n")])), { text: "a\nb\n" });
});

test("a damaged file has a problem, and keeps its ASCII characters", () => {
  for (const [bytes, problem] of [
    [Buffer.concat([Buffer.from("one\n"), utf16("two\n")]), /mixes both/],
    [Buffer.concat([utf16("one\n"), Buffer.from("two\n")]), /mixes both/],
    [utf16("one\ntwo\n").subarray(0, -1), /cut off/],
    [Buffer.from([..."one\ntwo\n"].map((letter) => `${letter}\0\0\0`).join("")), /UTF-32/],
  ] as const) {
    assert.match(decodeText(bytes).problem ?? "", problem);
    assert.equal(decodeText(bytes).text, "one\ntwo\n");
  }
});
