import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { decodeText, findTextProblem, withUnixLineEnds } from "../../provider/src/common/textEncoding";
import { savedAs } from "../support/encodings";

const utf16 = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");

test("a file in any encoding is decoded to the text that was saved", () => {
  fc.assert(
    fc.property(fc.array(fc.string({ unit: "grapheme" })), (lines) => {
      const clean = ["#", ...lines, ""].join("\n");
      for (const save of Object.values(savedAs)) assert.equal(withUnixLineEnds(decodeText(save(clean))!), clean);
    }),
  );
});

test("UTF-16 that was read as UTF-8 has a problem", () => {
  for (const text of ["", "a\r\n", "Привет"]) assert.match(findTextProblem(utf16(text).toString())!, /UTF-16/);
  assert.equal(findTextProblem("\uFEFFa Привет\r\n"), undefined);
});

test("a damaged file, or UTF-16 without a byte order mark, is not decoded", () => {
  for (const bytes of [
    Buffer.from("one\n", "utf16le"),
    Buffer.concat([Buffer.from("one\n"), utf16("two\n")]),
    utf16("one\ntwo\n").subarray(0, -1),
    Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]),
  ])
    for (const isAscii of [false, true]) assert.equal(decodeText(bytes, { isAscii }), undefined);
});

test("a comment in a code page is accepted only where ASCII alone counts", () => {
  const bytes = Buffer.from("# für\nkey\n", "latin1");
  assert.equal(decodeText(bytes), undefined);
  assert.match(decodeText(bytes, { isAscii: true })!, /\nkey\n$/);
});
