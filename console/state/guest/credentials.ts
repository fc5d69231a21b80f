/**
 * Decides, once for each load of the page, whether it belongs to the guest of a link or to the browser's own sign-in.
 * A change between the two, or to another link, loads the page again. So no request, cache or timer of one can reach
 * the other.
 */

export interface GuestLink {
  /** The start of every fragment of this page: `#/link/ID.SECRET`. */
  readonly base: string;
  /** Undefined if the link is cut short or mistyped beyond recognition. */
  readonly credentials: { readonly clientId: string; readonly secret: string } | undefined;
}

/** Undefined unless the page was opened with a link to a folder. */
export const guestLink = linkIn(location.hash);

function linkIn(hash: string): GuestLink | undefined {
  const [base] = /^#\/link(?:\/[^/]*|$)/.exec(hash) ?? [];
  if (base === undefined) return undefined;
  // Mail programs add a sentence's punctuation. A secret of 0.10 may itself end in `-` or `_`, so its length decides.
  const [whole, clientId, secret] = /^#\/link\/([\w-]+)\.([\w-]{22})(?![a-z\d])/i.exec(base) ?? [];
  if (whole === undefined || clientId === undefined || secret === undefined) return { base, credentials: undefined };
  return { base: whole, credentials: { clientId, secret } };
}

/** Whether the fragment needs a new load of the page. */
export function belongsToAnother(hash: string): boolean {
  return linkIn(hash)?.base !== guestLink?.base;
}
