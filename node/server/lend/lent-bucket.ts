/** Reaches a lent bucket from its own machine, through the `deposito lend` that serves it. */

import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { baseUrlOf } from "../../base/addresses.ts";
import { ByteReader } from "../../base/byte-reader.ts";
import { asExpectedError } from "../../base/errors.ts";
import { newestPointKey } from "../../remote/layout.ts";
import { decodeNewestPoint, type NewestPoint } from "../../remote/newest-point.ts";
import { firstMissingAncestor } from "../../storage/system/directory-owner.ts";
import { freeBytesOf } from "../../storage/system/system-files.ts";
import { readServerDirectory } from "../directory/server-directory.ts";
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

/** What a restore into `target` needs in order to take over from the lent directory. */
export async function standbySource(
  directory: string,
  target: string,
): Promise<Pick<RemoteSource, "address" | "credentials" | "roomBytes">> {
  const bucket = lentBucketOf(directory);
  const missing = await firstMissingAncestor(target);
  const freeBytes = freeBytesOf(await statfs(missing === undefined ? target : dirname(missing)));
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
