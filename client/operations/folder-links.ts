/** Implements `client.folderLinks`: links with which guests see a folder, or send files to it. */

import { encodeName } from "../base/names.ts";
import { type Abortable, type Connection, readJson } from "../connection/connection.ts";
import { pagePath, pagesOf, queryOf } from "../connection/paging.ts";
import { DepositoProblem } from "../errors.ts";
import type {
  CreatedFolderLink,
  FolderLinkJson,
  FolderLinkList,
  FolderLinkRequest,
  FolderLinksQuery,
  OwnLinkJson,
} from "../wire/folder-links.ts";
import type { LinkJson } from "../wire/session.ts";
import { atEndpoint, type LinkOptions } from "./share-link.ts";

const path = "/v1/folder-links";

/** A user manages its own links, and a key with full access manages all. */
export class FolderLinks {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Creates a link. Its `url` ends in `<id>.<secret>`, which are a guest's credentials, and is not shown again. */
  create(json: FolderLinkRequest, { signal }: Abortable = {}): Promise<CreatedFolderLink> {
    const request = { method: "POST", path, json, isChange: true, signal };
    return this.#connection.request(request, async (open) => {
      const link = await readJson<CreatedFolderLink>(open, { url: "string" });
      // Only the caller knows a proxy's scheme and path.
      return link.isAddressConfigured
        ? link
        : { ...link, url: open.endpoint + link.url.slice(link.url.indexOf("/console#")) };
    });
  }

  /** Lists the links that have not expired, oldest first. */
  async list(query: Omit<FolderLinksQuery, "after" | "limit"> & Abortable = {}): Promise<readonly FolderLinkJson[]> {
    const pages = await Array.fromAsync(pagesOf((after) => this.page({ ...query, after, limit: 1000 })));
    return pages.flatMap(({ links }) => links);
  }

  /** One page of `list`. */
  page({ signal, ...page }: FolderLinksQuery & Abortable = {}): Promise<FolderLinkList> {
    const request = { method: "GET", path: pagePath(path, page), signal };
    return this.#connection.requestJson<FolderLinkList>(request, { links: "list" });
  }

  /** Ends a link, and its running transfers. @throws {DepositoProblem} `key-not-found` */
  async end(id: string, { signal }: Abortable = {}): Promise<void> {
    const request = { method: "DELETE", path: `${path}/${encodeURIComponent(id)}`, isChange: true, signal };
    await this.#connection.requestNoContent(request);
  }

  /**
   * Call it after deleting a folder's files. It ends all users' links to the folder and its subfolders, except where a
   * file remains, and unpublishes the empty folders inside a bucket. Deleting a bucket does that by itself.
   */
  async endWithFolder(folder: string, { signal }: Abortable = {}): Promise<void> {
    const request = { method: "DELETE", path: path + queryOf({ folder }), signal };
    await this.#connection.requestNoContent(request).catch((error: unknown) => {
      // The files are gone, so a node of 0.10.0, which has no DELETE here, must not make their deletion look failed.
      if (!(error instanceof DepositoProblem && error.slug === "method-not-allowed")) throw error;
    });
  }

  /** For a client with a link's credentials: what the link is for. */
  own({ signal }: Abortable = {}): Promise<OwnLinkJson> {
    const request = { method: "GET", path: "/v1/link", signal };
    return this.#connection.requestJson<OwnLinkJson>(request, { folder: "string" });
  }

  /**
   * For a client with a link's credentials: a URL at its endpoint, from which a browser can stream one file. The URL
   * ends with the link.
   * @throws {TypeError} if the node does not serve S3.
   */
  async fileUrl(name: string, { seconds, contentType, signal }: LinkOptions): Promise<string> {
    const request = {
      method: "POST",
      path: `/v1/links/${encodeName(name)}`,
      json: { expiresInSeconds: seconds, contentType },
      signal,
    };
    try {
      return await this.#connection.request(request, async (open) =>
        atEndpoint((await readJson<LinkJson>(open, { url: "string" })).url, name, open.endpoint),
      );
    } catch (error) {
      const needsS3 = error instanceof DepositoProblem && error.message.includes("links need S3");
      throw needsS3 ? new TypeError("the node does not serve S3", { cause: error }) : error;
    }
  }
}
