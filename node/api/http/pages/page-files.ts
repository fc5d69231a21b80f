/** One file of a built page, as it is sent. */
export interface PageFile {
  readonly contentType: string;
  readonly bytes: Uint8Array;
  readonly gzipped: Uint8Array;
  readonly etag: string;
}

/** By path inside the page's folder; `index.html` is the page itself. */
export type PageFiles = ReadonlyMap<string, PageFile>;

/** Pages that were built beforehand. */
export interface PageOptions {
  /** Undefined while there is none. */
  readonly consolePage: () => Promise<PageFiles | undefined>;
}
