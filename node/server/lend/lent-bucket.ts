/** Reaches a lent bucket from its own machine, usually through the `deposito lend` that serves it. */

import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { baseUrlOf } from "../../base/addresses.ts";
import { ByteReader } from "../../base/byte-reader.ts";
import { asExpectedError } from "../../base/errors.ts";
import { newestPointKey } from "../../remote/layout.ts";
import { decodeNewestPoint, type NewestPoint } from "../../remote/newest-point.ts";
import { layoutOf } from "../../storage/disk/layout.ts";
import { firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { systemFiles } from "../../storage/system/system-files.ts";
import { findServerDirectory, readServerDirectory, serverLayout } from "../directory/server-directory.ts";
import { isRunning } from "../recovery/export/directory-source.ts";
import { openSourceStore, type RemoteSource } from "../recovery/remote-restore.ts";
import { lentBucket, readLoan } from "./loan.ts";

const timeoutMs = 2000;
/** A refill that left less free would soon refuse uploads, each of which takes space in the lent bucket too. */
const maxRefillShare = 0.8;

/** With TLS, this is the advertised address, because the certificate names that one. @throws as `readLoan` */
function lentBucketOf(directory: string): Pick<RemoteSource, "address" | "credentials"> {
  const { url, keyId, secret } = readLoan(directory);
  const { s3, certificate } = readServerDirectory(directory).lastStart;
  const origin = certificate === undefined ? baseUrlOf(s3, { isSecure: false }) : new URL(url).origin;
  return {
    address: { url: origin, bucket: lentBucket, prefix: "", region: "us-east-1" },
    credentials: { accessKeyId: keyId, secretAccessKey: secret },
  };
}

/**
 * How a restore or an export reads `directory`, or undefined if it is not lent. A stopped loan may have come from another
 * machine, so of its last address only the port counts.
 */
export async function lentSource(
  directory: string,
): Promise<Pick<RemoteSource, "address" | "credentials" | "stoppedLoan"> | undefined> {
  const { state, data } = serverLayout(directory);
  if (!existsSync(state) || findServerDirectory(directory)?.manifest.lent === undefined) return undefined;
  const bucket = lentBucketOf(directory);
  if (await isRunning(layoutOf(data))) return bucket;
  const url = `http://127.0.0.1:${readServerDirectory(directory).lastStart.s3.port}`;
  return { ...bucket, address: { ...bucket.address, url }, stoppedLoan: directory };
}

/** What a restore into `target` needs in order to take over from the lent directory. */
export async function standbySource(
  directory: string,
  target: string,
): Promise<Pick<RemoteSource, "address" | "credentials" | "roomBytes">> {
  const bucket = lentBucketOf(directory);
  const missing = await firstMissingAncestor(target);
  const { freeBytes } = await systemFiles.space(missing === undefined ? target : dirname(missing));
  return { ...bucket, roomBytes: maxRefillShare * freeBytes };
}

/** Undefined unless the bucket is a standby's, and `deposito lend` is running. */
export async function readNewestPoint(directory: string): Promise<NewestPoint | undefined> {
  const store = await openSourceStore(lentBucketOf(directory));
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    await using reader = new ByteReader(store.get(newestPointKey, undefined, signal));
    return decodeNewestPoint(await reader.take(64));
  } catch (error) {
    if (!signal.aborted) asExpectedError(error);
    return undefined;
  } finally {
    await store.close();
  }
}
