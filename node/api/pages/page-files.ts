/** Types for the prebuilt static files of the web console, which the HTTP API serves from memory. */

/** One static file, ready to send. */
export interface PageFile {
  readonly contentType: string;
  readonly bytes: Uint8Array;
  readonly gzipped: Uint8Array;
  readonly etag: string;
}

/** Keyed by path within the page's folder; `index.html` is the page itself. */
export type PageFiles = ReadonlyMap<string, PageFile>;

export interface PageOptions {
  /** Resolves to undefined if no built console is available. */
  readonly consolePage: () => Promise<PageFiles | undefined>;
}
