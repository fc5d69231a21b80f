/** When a delete marker of S3 hides nothing. Only then may it expire: otherwise what it deleted would come back. */
import type { BlobId } from "../../base/ids.ts";
import { eventOfRow, isS3Version, keyOfEvent, type Marker } from "../../catalog/history/entries.ts";
import { eventRange } from "../../catalog/history/keys.ts";
import type { KeyRange } from "../../catalog/key-space.ts";
import { fileKey, fileRange, keyAfter, rangeFrom } from "../../catalog/keys.ts";
import { listedFile } from "../../catalog/listed-file.ts";
import { formerName, formerNames } from "../../catalog/names.ts";
import { type Row, readFile } from "../../catalog/tables.ts";
import type { Replication } from "../../consensus/types.ts";
import { rangePages } from "./range-pages.ts";

type Group = Pick<Replication, "catalog">;

/** The first row mostly decides. */
const rowsAtOnce = 8;

/** Whether S3 lists no older entry of its name, but for the markers `going`. That lasts, since entries are added at the newest end. */
export function isOldest(group: Group, marker: Marker, going: ReadonlySet<BlobId>): Promise<boolean> {
  const { clientId, name, position } = marker;
  const { versions, events } = rangesOf(marker);
  const older = {
    versions: rangeFrom(versions, fileKey(clientId, formerName(name, position))),
    events: rangeFrom(events, keyAfter(keyOfEvent(clientId, name, marker))),
  };
  return listsNothing(group, marker, older, going);
}

/** Whether it is all that S3 lists of its name, but for the markers `going`. */
export async function isLone(group: Group, marker: Marker, going: ReadonlySet<BlobId>): Promise<boolean> {
  if (readFile(group.catalog, marker.clientId, marker.name) !== undefined) return false;
  return await listsNothing(group, marker, rangesOf(marker), going);
}

function rangesOf({ clientId, name }: Marker): Readonly<Record<"versions" | "events", KeyRange>> {
  return {
    versions: fileRange(clientId, formerNames(`${name}\0`), undefined),
    events: eventRange(clientId, `${name}\0`),
  };
}

async function listsNothing(
  group: Group,
  { clientId, id }: Marker,
  { versions, events }: ReturnType<typeof rangesOf>,
  going: ReadonlySet<BlobId>,
): Promise<boolean> {
  const isOtherMarker = (row: Row) => {
    const event = eventOfRow(row);
    return event.type === "marker" && isS3Version(event) && event.id !== id && !going.has(event.id);
  };
  for await (const rows of rangePages(group, versions, rowsAtOnce))
    if (rows.some((row) => isS3Version(listedFile(clientId, row)))) return false;
  for await (const rows of rangePages(group, events, rowsAtOnce)) if (rows.some(isOtherMarker)) return false;
  return true;
}
