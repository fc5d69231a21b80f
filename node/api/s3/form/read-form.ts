import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { Busboy, type BusboyFileStream, type BusboyHeaders, type BusboyInstance } from "@fastify/busboy";
import { S3Error } from "../errors.ts";

/** A form up to its file, which comes last: fields behind it are not taken. */
export interface Form {
  /** By their names in lower case. */
  readonly fields: ReadonlyMap<string, string>;
  /** Without its folder. */
  readonly fileName: string;
  /** What the browser says of the file; no policy speaks of it. */
  readonly fileType: string | undefined;
  readonly file: AsyncIterable<Uint8Array>;
}

/** Of all fields together: they are held in memory before it is known who sends them. */
const maxFieldsBytes = 64 * 1024;
/** The parser passes over much without a word, such as text before the first field. This leaves room for all that it takes. */
const maxBytesBeforeFile = 2 * 1024 * 1024;
/** Fields may name the file many times. No system has longer names. */
const maxFileNameLength = 1024;
const limits = { fields: 100, fieldSize: maxFieldsBytes, fieldNameSize: 256, files: 1, headerSize: 16 * 1024 };

/** Reads a form up to its file. @throws {S3Error} `MalformedPOSTRequest`, `InvalidArgument`; what `bytes` fails with */
export function readForm(request: Pick<IncomingMessage, "headers">, bytes: AsyncIterable<Uint8Array>): Promise<Form> {
  const fields = new Map<string, string>();
  let fieldsBytes = 0;
  return new Promise((resolve, reject) => {
    const malformed = (error: unknown) =>
      reject(new S3Error("MalformedPOSTRequest", `the form cannot be read: ${(error as Error).message}`));
    let parser: BusboyInstance;
    try {
      const isPartAFile = (name: string | undefined) => name === "file";
      parser = new Busboy({ headers: request.headers as BusboyHeaders, limits, isPartAFile });
    } catch (error) {
      return malformed(error);
    }
    const source = Readable.from(bytes, { objectMode: false });
    let readBytes = 0;
    const count = (chunk: Uint8Array) => {
      readBytes += chunk.byteLength;
      if (readBytes <= maxBytesBeforeFile) return;
      malformed(new Error(`its file does not begin within ${maxBytesBeforeFile} bytes`));
      source.destroy();
    };
    parser.on("field", (name, value) => {
      fields.set(name.toLowerCase(), value);
      fieldsBytes += Buffer.byteLength(value);
      if (fieldsBytes < maxFieldsBytes) return;
      malformed(new Error(`its fields have more than ${maxFieldsBytes} bytes`));
      source.destroy();
    });
    parser.on("file", (_, file: BusboyFileStream, sentName: string | undefined, __, fileType) => {
      source.off("data", count);
      const fileName = sentName ?? "";
      // A connection that breaks must end the file, too, and not look like its end.
      source.on("error", (error) => file.destroy(error));
      // The parser tells of a form that ends early, and then ends the file as if it were whole. It may not be read yet.
      file.on("error", () => file.destroy(truncatedForm()));
      if (fileName.length <= maxFileNameLength) return resolve({ fields, fileName, fileType, file });
      malformed(new Error(`the name of its file has more than ${maxFileNameLength} characters`));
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
