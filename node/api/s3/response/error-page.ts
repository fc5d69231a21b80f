/** Renders an S3 error as a page, for a person who opened a public URL or a share link in a browser. */

import { escapeUnprintable } from "../../../../client/display/invisible-characters.ts";
import type { Exchange } from "../../exchange.ts";
import { escapeHtml, standalonePage } from "../../pages/plain-page.ts";
import type { S3Error } from "../errors.ts";

/** The page reveals no more than the XML error, so a private file still looks like a missing one. */
export function renderErrorPage(exchange: Exchange, { status, code, message }: S3Error, isSigned: boolean): string {
  const [title, advice] = explain(status, isSigned);
  const reason = escapeHtml(escapeUnprintable(message));
  const requestId = escapeHtml(exchange.response.locals.requestId);
  const details = `<p class="refusals">${code}: ${reason}<br>Request ID <code>${requestId}</code></p>`;
  return standalonePage(title, `<main class="words"><h1>${title}</h1><p>${advice}</p>${details}</main>`);
}

const folderAdvice = "A folder has a page only if its owner lets everyone list it.";

function explain(status: number, isSigned: boolean): readonly [title: string, advice: string] {
  if (status >= 500) return ["The server cannot respond right now", "Try again in a moment."];
  if (isSigned && status === 404)
    return ["File not found", "The file was moved or deleted. Ask its owner for a new link."];
  if (isSigned)
    return ["This link does not work", "It has expired, was revoked, or is incomplete. Ask its owner for a new link."];
  if (status === 404) return ["File not found", `Check the address, or ask the owner for a link. ${folderAdvice}`];
  if (status === 403)
    return ["This address is not public", `Check the address, or ask the owner for a link. ${folderAdvice}`];
  return ["This address is not valid", "Check the address, or ask the owner for a link."];
}
