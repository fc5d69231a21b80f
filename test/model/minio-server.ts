/** Runs sequences against a real MinIO, to validate the reference model itself. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { startRealMinio } from "../minio-import/support/real-minio.ts";
import { root } from "../minio-import/support/s3-port.ts";
import type { Model } from "./model.ts";
import { keyName } from "./requests.ts";
import { Connection, type Request, type Server } from "./server.ts";
import type { Step } from "./steps.ts";

/** Whether MinIO RELEASE.2025-01-20 is known to differ from deposito on this step. docs/reference/from-minio.md has the list. */
export function differsAtMinio(step: Step, model: Model): boolean {
  // MinIO responds with 409.
  if (step.operation === "createBucket") return model.exists(step.bucket);
  // MinIO accepts settings for a deleted bucket, and adds delete markers if versioning was only ever suspended.
  if (step.operation === "versioning")
    return !model.exists(step.bucket) || (step.status === "Suspended" && !model.bucket(step.bucket).versioned);
  // MinIO does not apply the default retention to an object that is uploaded with a legal hold.
  if (step.operation === "s3Put")
    return step.hold === true && step.retain === undefined && model.bucket(step.name).retain !== undefined;
  // MinIO takes an encrypted object's copy to its own name for a change, where deposito keeps the encryption.
  if (step.operation === "s3Copy" && step.to === step.name && step.encryption === undefined)
    return model.history(step.name).some((entry) => entry.kind === "version" && entry.encryption !== undefined);
  // MinIO enables object lock only when a bucket is created.
  if (step.operation === "lockBucket") return model.bucket(step.bucket).lock !== true;
  // MinIO keeps a `null` delete marker that is deleted by id while versioning is enabled.
  if (step.operation === "s3Delete" && step.version !== undefined) {
    const entry = model.pick("s3", step.name, step.version);
    return entry?.kind === "marker" && entry.s3 === "null" && model.bucket(step.name).status === "Enabled";
  }
  // MinIO adds a delete marker only to a name that has a current version.
  return step.operation === "s3Delete" && model.current(step.name) === undefined;
}

/** Starts MinIO until the test ends. Returns a function that gives each sequence its own buckets. */
export async function startMinio(t: TestContext): Promise<() => Promise<Server>> {
  const folder = await mkdtemp(join(tmpdir(), "deposito-minio-"));
  const minio = await startRealMinio(t, [folder], {
    MINIO_KMS_SECRET_KEY: `${keyName}:${Buffer.alloc(32, 1).toString("base64")}`,
  });
  // MinIO closes a connection after some refusals.
  const connection = new Connection(minio.s3.port, true);
  t.after(async () => {
    await connection.close();
    await rm(folder, { recursive: true });
  });
  let sequences = 0;
  return async () => {
    const suffix = ++sequences;
    const withSuffix = (text: string) => text.replaceAll(/\b(alpha|beta|gamma)\b/g, `$1-${suffix}`);
    const send = ({ path, headers = {}, body = "", by, ...request }: Request) => {
      // A policy names its bucket, so its digest would change.
      const fields = Object.entries(headers).filter(
        ([name]) => name !== "content-md5" || withSuffix(String(body)) === body,
      );
      const renamed = {
        path: withSuffix(path),
        body: withSuffix(String(body)),
        headers: Object.fromEntries(fields.map(([name, value]) => [name, withSuffix(value)])),
      };
      return connection.send({ ...request, ...renamed }, by === "anonymous" ? undefined : root, Date.now());
    };
    let nowMs = Date.now();
    const noop = async () => undefined;
    return {
      isS3Only: true,
      clientId: root.clientId,
      send,
      advance: (ms) => (nowMs += ms),
      maintain: noop,
      close: noop,
    };
  };
}
