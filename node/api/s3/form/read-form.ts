/** Parses the `multipart/form-data` body of a PostObject upload: buffers the fields, and streams the file. */

import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import type { Busboy, BusboyFileStream, BusboyHeaders, BusboyInstance } from "@fastify/busboy";
import { lazyPackage } from "../../../base/lazy-package.ts";
import { S3Error } from "../../../s3-format/errors.ts";

const busboy = lazyPackage<{ Busboy: typeof Busboy }>("@fastify/busboy");

/** A form parsed up to its file. Fields after the file are ignored. */
export interface Form {
  /** Keyed by lower-case name. */
  readonly fields: ReadonlyMap<string, string>;
  /** The name of the file, without its directory. */
  readonly fileName: string;
  /** The media type that the browser sent with the file. The policy does not apply to it. */
  readonly fileType: string | undefined;
  readonly file: AsyncIterable<Uint8Array>;
}

/** Limits the total size of the fields, which are held in memory before the sender is authenticated. */
const maxFieldsBytes = 64 * 1024;
/**
 * The parser silently skips some input, such as text before the first field. This bounds that input, and still fits all
 * the fields that the parser accepts.
 */
const maxBytesBeforeFile = 2 * 1024 * 1024;
/** Fields may repeat the name many times through `${filename}`. No file system allows longer names. */
const maxFileNameLength = 1024;
const limits = { fields: 100, fieldSize: maxFieldsBytes, fieldNameSize: 256, files: 1, headerSize: 16 * 1024 };

/**
 * Reads a form up to the start of its file.
 * @throws {S3Error} `MalformedPOSTRequest`, `InvalidArgument`; any error from `bytes`
 */
export function readForm(request: Pick<IncomingMessage, "headers">, bytes: AsyncIterable<Uint8Array>): Promise<Form> {
  const fields = new Map<string, string>();
  let fieldsBytes = 0;
  return new Promise((resolve, reject) => {
    const malformed = (error: unknown) =>
      reject(new S3Error("MalformedPOSTRequest", `the form cannot be read: ${(error as Error).message}`));
    let parser: BusboyInstance;
    try {
      const isPartAFile = (name: string | undefined) => name === "file";
      parser = new (busboy().Busboy)({ headers: request.headers as BusboyHeaders, limits, isPartAFile });
    } catch (error) {
      return malformed(error);
    }
    const source = Readable.from(bytes, { objectMode: false });
    let readBytes = 0;
    const count = (chunk: Uint8Array) => {
      readBytes += chunk.byteLength;
      if (readBytes <= maxBytesBeforeFile) return;
      malformed(new Error(`the file does not start within the first ${maxBytesBeforeFile} bytes`));
      source.destroy();
    };
    parser.on("field", (name, value) => {
      fields.set(name.toLowerCase(), value);
      fieldsBytes += Buffer.byteLength(value);
      if (fieldsBytes < maxFieldsBytes) return;
      malformed(new Error(`the fields exceed ${maxFieldsBytes} bytes`));
      source.destroy();
    });
    parser.on("file", (_, file: BusboyFileStream, sentName: string | undefined, __, fileType) => {
      source.off("data", count);
      const fileName = sentName ?? "";
      // A broken connection must fail the file stream, and not look like the end of the file.
      source.on("error", (error) => file.destroy(error));
      // If the form is truncated, the parser emits an error and then ends the file as if it were complete. The consumer
      // may not have started reading by then.
      file.on("error", () => file.destroy(truncatedForm()));
      if (fileName.length <= maxFileNameLength) return resolve({ fields, fileName, fileType, file });
      malformed(new Error(`the file name exceeds ${maxFileNameLength} characters`));
      source.destroy();
    });
    parser.on("finish", () =>
      reject(new S3Error("InvalidArgument", "POST requires exactly one file upload per request.")),
    );
    parser.on("error", malformed);
    source.on("error", reject);
    source.on("data", count).pipe(parser);
  });
}

function truncatedForm(): Error {
  return new S3Error("IncompleteBody", "the form ended in the middle of its file").toServiceError();
}
