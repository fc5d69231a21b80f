/** Builds MinIO's objects as the reader would deliver them. */
import type { StoredObject, StoredVersion } from "../../../node/minio-import/format/types.ts";

export const etag = "0123456789abcdef0123456789abcdef";
export const firstDayMs = Date.UTC(2020, 0, 1);
export const dayMs = 86_400_000;

export function uuid(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
}

/** The version with the id `uuid(number)`, written at noon `number` days after `firstDayMs`. */
export function version(number: number, content: string | Buffer, fields: Partial<StoredVersion> = {}): StoredVersion {
  const sizeBytes = Buffer.byteLength(content);
  return {
    id: uuid(number),
    isMarker: false,
    modifiedAtMs: firstDayMs + (number + 0.5) * dayMs,
    sizeBytes,
    internal: {},
    parts: [{ number: 1, sizeBytes }],
    unreadable: undefined,
    async *read() {
      yield Buffer.from(content);
    },
    ...fields,
    headers: { etag, "content-type": "text/plain", ...fields.headers },
  };
}

export function marker(number: number, fields: Partial<StoredVersion> = {}): StoredVersion {
  return { ...version(number, "", fields), isMarker: true, headers: {}, parts: [] };
}

export function object(path: string, ...versions: readonly StoredVersion[]): StoredObject {
  const slash = path.indexOf("/");
  return { bucket: path.slice(0, slash), key: path.slice(slash + 1), versions };
}
