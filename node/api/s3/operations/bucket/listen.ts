/** MinIO's calls ListenBucketNotification and ListenNotification: a stream of records, one line of JSON for each. */

import { allFilesBucket, isBucketName } from "../../../../../client/base/bucket-names.ts";
import type { FileEvent } from "../../../../catalog/events/event.ts";
import { matchesEvent } from "../../../../catalog/events/subscriptions.ts";
import { bucketOf } from "../../../../catalog/folders/folder.ts";
import type { FileName } from "../../../../catalog/model/names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import { isSentEvent } from "../../../../s3-format/bucket/notification.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { minioRecord } from "../../../../service/events/minio-record.ts";
import { forbiddenAction } from "../../../../service/request/missing-right.ts";
import { requireStoredBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { parseNumberParam } from "../../request/pagination.ts";

/** MinIO's events that no node sends. `mc watch`, `mc mirror` and the SDKs ask for some of them by default. */
const neverSent = /^s3:(?:ObjectAccessed|Bucket(?:Created|Removed)|Replication|Object(?:Restore|Transition)|Scanner):/;
const maxPingSeconds = 3600;

/** Without a bucket, it listens to all buckets. */
export async function listen(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { service, settings } = options;
  const { grant, bucket, query, streams } = exchange;
  if (streams === undefined) throw unsignedListener();
  const filter = { events: parseEvents(query), prefix: query.get("prefix") ?? "", suffix: query.get("suffix") ?? "" };
  const keepAlive = keepAliveOf(query);
  const action = bucket === "" ? "s3:ListenNotification" : "s3:ListenBucketNotification";
  const decisionFor = (folder: string) => grant.access.decide("any", folder, { action, isPrefix: true });
  if (bucket === "" && !grant.access.relyOn(() => decisionFor("").allows !== "none"))
    throw forbiddenAction(grant, action, "", decisionFor(""));
  // A policy's conditions see what a listing of the same prefix would show them.
  if (bucket !== "" && bucket !== allFilesBucket)
    grant.access.describe({ listing: new Map([["prefix", filter.prefix]]) });
  const subscribe = service.fileChanges(grant, bucket === "" ? "" : prefixOf(bucket) + filter.prefix);
  if (bucket !== "") await requireStoredBucket(options, exchange);
  const recordOptions = {
    encodeKey: false,
    region: settings.region,
    deploymentId: service.clusterName(),
    clusterKeys: service.clusterKeys,
  };
  let sequence = 0;
  const lineOf = (original: FileEvent): string => {
    const event =
      bucket === allFilesBucket ? { ...original, file: `${bucket}/${original.file}` as FileName } : original;
    const folder = bucketOf(event.file);
    const isObject = event.file !== folder && (bucket !== "" || isBucketName(folder.slice(0, -1)));
    if (!isObject || !matchesEvent(filter, event) || decisionFor(bucketOf(original.file)).allows === "none") return "";
    sequence = Math.max(sequence + 1, event.at * 1000);
    return `${JSON.stringify({ Records: [minioRecord(event, sequence, recordOptions)] })}\n`;
  };
  // After a proper end the SDKs reconnect in silence, and `mc mirror --watch` would not look for what it has missed.
  const format = { opening: "", keepAlive, breaksAtEnd: true };
  streams.serve(exchange, { ...format, share: grant.share, isAuthorized: () => service.isValid(grant) }, (stream) =>
    subscribe({ onEvents: (events) => stream.send(events.map(lineOf).join("")), onLost: stream.end }),
  );
}

export function unsignedListener(): S3Error {
  return new S3Error("AccessDenied", "listening for events needs a signed request: use an access key");
}

/** @throws {S3Error} `InvalidArgument` for an unknown event, and if none of the events can occur */
function parseEvents(query: S3Exchange["query"]): readonly string[] {
  const asked = [...new Set(query.get("events")?.split(","))];
  const events = asked.filter(isSentEvent);
  const refused = asked.find((name) => !isSentEvent(name) && (events.length === 0 || !neverSent.test(name)));
  if (refused === undefined) return events;
  const advice = "listen for s3:ObjectCreated:* or s3:ObjectRemoved:*";
  throw new S3Error("InvalidArgument", `nodes send no event "${refused}": ${advice}`);
}

/** Clients that ask for pings expect empty documents. The others skip spaces. */
function keepAliveOf(query: S3Exchange["query"]): { readonly text: string; readonly everyMs: number } {
  const seconds = parseNumberParam(query, "ping", 10);
  if (seconds < 1 || seconds > maxPingSeconds)
    throw new S3Error("InvalidArgument", `ping must be between 1 and ${maxPingSeconds} seconds`);
  return { text: query.get("ping") ? '{"Records":null}\n' : " ", everyMs: seconds * 1000 };
}
