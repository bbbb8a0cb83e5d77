/** Gets the content of files to a node. A large file is sent in pieces, and only if the node lacks it. */
import { deflateSync } from "node:zlib";
import { digestOf, encodeContent, type DesiredFile } from "../../pacemaker/model/files";
import type { NodeRollout } from "./nodeRollout";
import { uploadPieces, type SentFile, type StageRequest, type Upload } from "./script";

/** A longer content is not a part of the request. */
const inlineLength = 256 << 10;

/** How much compressed text one command carries. */
const batchLength = 512 << 10;

/** A slow node builds a table at least this fast. */
const bytesPerSecond = 200_000;

const isLarge = ({ pieces, content }: DesiredFile): boolean => pieces !== undefined || content.length > inlineLength;

const withoutContent = ({ path, owner, group, mode }: DesiredFile): SentFile => ({ path, owner, group, mode });

/** Returns the files for a request that needs them only to mask their words. The node reads a large one by itself. */
export const filesForCensoring = (files: readonly DesiredFile[]): SentFile[] =>
  files.map((file) => (isLarge(file) ? withoutContent(file) : file));

/** Uploads the large files that the node lacks, and returns the part of the request that stages all files. */
export async function sendFiles({ at, files }: NodeRollout): Promise<Pick<StageRequest, "files" | "extraSeconds">> {
  const sent: SentFile[] = [];
  let bytes = 0;
  for (const file of files) {
    if (!isLarge(file)) sent.push(file);
    else if (at.inspection.files[file.path]?.sha256 === digestOf(file)) sent.push(withoutContent(file));
    else {
      let progress: Upload = { offset: 0 };
      for (const pieces of batchesOf(file)) progress = await uploadPieces(at.target, at.node, { ...progress, pieces });
      sent.push({ ...withoutContent(file), digest: digestOf(file), upload: progress.upload! });
      bytes += progress.offset;
    }
  }
  return { files: sent, extraSeconds: Math.floor(bytes / bytesPerSecond) };
}

/** Yields at least one batch. */
function* batchesOf({ pieces, content }: DesiredFile): Generator<string[]> {
  let batch: string[] = [];
  let length = 0;
  for (const piece of pieces?.() ?? [content]) {
    if (length > batchLength) {
      yield batch;
      [batch, length] = [[], 0];
    }
    batch.push(deflateSync(encodeContent(piece), { level: 1 }).toString("base64"));
    length += batch.at(-1)!.length;
  }
  yield batch;
}
