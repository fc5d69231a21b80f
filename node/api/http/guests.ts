/**
 * The requests that a link to a folder may make. A link's rights say which files it reaches, but the right to read a
 * file also opens its versions, and some routes need no right. So whatever is not listed here is refused.
 */

import type { LinkKind } from "../../../client/base/folder-links.ts";
import type { Grant } from "../../service/request/grant.ts";
import { GuestRefusal } from "../../service/request/link-deposits.ts";
import type { Exchange } from "../exchange.ts";
import { parseQuery } from "../request-target.ts";
import type { Route } from "./route.ts";

/** The allowed query parameters, by the route's id. */
const allowed: Readonly<Record<LinkKind, Readonly<Record<string, readonly string[]>>>> = {
  view: {
    readOwnLink: [],
    listRecords: ["prefix", "delimiter", "after", "limit", "search", "words"],
    readRecord: [],
    retrieveFile: ["download"],
    describeFile: ["download"],
    retrieveArchive: ["prefix", "format"],
    retrieveSelection: ["format", "checked"],
    // Browsers stream a video only from a URL. That URL ends with the link, and reads one current file.
    createLink: [],
  },
  upload: {
    readOwnLink: [],
    depositFile: [],
    depositArchive: ["prefix"],
    beginUpload: [],
    sendPart: [],
    sendPartByPost: [],
    readUpload: [],
    deleteUpload: [],
  },
};

const purposes: Readonly<Record<LinkKind, string>> = {
  view: "list and read the current files of its folder",
  upload: "upload new files",
};

/** Does nothing for other keys than links. @throws {GuestRefusal} */
export function requireGuestRoute({ key }: Grant, route: Route, { request, target }: Exchange): void {
  if (key?.link === undefined) return;
  const { kind } = key.link;
  const parameters = allowed[kind][route.id];
  // `Prefer` waits for replicas, and reports on them.
  const isAllowed =
    parameters !== undefined &&
    request.headers.prefer === undefined &&
    parseQuery(target.query)
      .keys()
      .every((name) => parameters.includes(name));
  if (!isAllowed) throw new GuestRefusal(`this link can only ${purposes[kind]}`);
}
