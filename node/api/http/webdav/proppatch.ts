/** `PROPPATCH`: stores a program's own properties with a file, or with a folder's marker. */

import { DepositoError } from "../../../base/errors.ts";
import { maxAttributeLength } from "../../../catalog/model/limits.ts";
import { isLocked } from "../../../catalog/model/locks.ts";
import { recordTag } from "../../../catalog/model/preconditions.ts";
import type { FileAttributes } from "../../../catalog/model/types.ts";
import { requireAction } from "../../../service/request/permissions.ts";
import { parseHttpDate } from "../../headers/http-date.ts";
import { connectionStateOf } from "../../request-context.ts";
import { send } from "../../response.ts";
import { checkConditions } from "./conditions.ts";
import { depositEmpty } from "./folders.ts";
import { isLiveProperty } from "./multistatus.ts";
import { type DavCall, pathOf, type Resource, requireExisting, resolve } from "./resources.ts";
import {
  childOf,
  childrenOf,
  nameElement,
  ownHref,
  propstat,
  readXml,
  serialize,
  startOfDocument,
  type XmlElement,
  xmlHeaders,
} from "./xml.ts";

/** The property in which Windows Explorer sends the modification time of a file that it has copied. */
const windowsTime = "{urn:schemas-microsoft-com:}Win32LastModifiedTime";

interface Change {
  readonly property: XmlElement;
  readonly isRemoval: boolean;
}

export async function proppatch(call: DavCall): Promise<void> {
  const { options, exchange, grant } = call;
  const changes = changesOf(await readXml(call, "propertyupdate"));
  const target = await resolve(call, pathOf(exchange));
  requireExisting(call, target);
  await checkConditions(call, target);
  if (target.name === "") throw new DepositoError("forbidden", "the top folder stores no properties");
  for (const right of ["put", "get"] as const) requireAction(grant, right, target.name);
  options.service.davLocks.require(grant, target.name, false);
  const keys = new Set(changes.map(({ property }) => property.key));
  // All changes are made, or none (RFC 4918 §9.2).
  const status = keys.values().some(isLiveProperty) ? "424 Failed Dependency" : await store(call, target, changes);
  const results = [...keys].map((key) => propstat(nameElement(key), isLiveProperty(key) ? "403 Forbidden" : status));
  const response = `<D:href>${ownHref(exchange, target.kind === "folder")}</D:href>${results.join("")}`;
  const body = `${startOfDocument("multistatus")}<D:response>${response}</D:response></D:multistatus>\n`;
  send(exchange, { status: 207, headers: xmlHeaders, body });
}

function changesOf(body: XmlElement | undefined): readonly Change[] {
  const changes = childrenOf(body)
    .filter(({ key }) => key === "{DAV:}set" || key === "{DAV:}remove")
    .flatMap((each) =>
      childrenOf(childOf(each, "prop")).map((property) => ({ property, isRemoval: each.name === "remove" })),
    );
  if (changes.length === 0) throw new DepositoError("invalid-body", "propertyupdate must set or remove a property");
  return changes;
}

/** Applies the changes, and returns the one HTTP status that the response gives for all the properties. */
async function store(call: DavCall, { name }: Resource, changes: readonly Change[]): Promise<string> {
  const { options, exchange, grant } = call;
  const found = options.service.findFile(grant, name);
  // Under Object Lock, refuse only the properties, not the request. Explorer sets properties after every upload, so an
  // error would fail each upload to a bucket with a default retention.
  if (found !== undefined && isLocked(found, options.clock.wallMs())) return "403 Forbidden";
  const attributes = attributesAfter(changes, found?.attributes, options.clock.wallMs());
  if (
    Object.entries(attributes.davProperties ?? {})
      .flat()
      .join("").length > maxAttributeLength
  )
    return "507 Insufficient Storage";
  const { version } = found ?? (await depositEmpty(call, name));
  await options.service.edit({
    ...connectionStateOf(exchange.response),
    grant,
    name,
    metadata: { attributes },
    // Edit only the version that was read, because this edit could otherwise undo a concurrent change of another
    // property.
    preconditions: { ifMatch: { type: "tags", tags: [recordTag(version)] }, ifNoneMatch: undefined },
  });
  return "200 OK";
}

function attributesAfter(
  changes: readonly Change[],
  before: FileAttributes | undefined,
  nowMs: number,
): FileAttributes {
  const properties = new Map(Object.entries(before?.davProperties ?? {}));
  let modifiedMs: number | undefined;
  for (const { property, isRemoval } of changes)
    if (isRemoval) properties.delete(property.key);
    // Windows' time becomes `sourceModifiedAt`. As a stored property, it would stay when the content is replaced.
    else if (property.key === windowsTime)
      modifiedMs = parseHttpDate(property.content.map(serialize).join("").trim(), nowMs);
    else properties.set(property.key, serialize(property));
  return {
    davProperties: Object.fromEntries(properties),
    ...(modifiedMs !== undefined && { sourceModifiedAt: new Date(modifiedMs).toISOString() }),
  };
}
