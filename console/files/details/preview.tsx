/**
 * Previews a file's content (text, image, audio, video or PDF) in the details panel and the full-window viewer. Scripts
 * in a file never run with the console's origin.
 */

import { useEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { DepositoClient, FileRecordJson } from "../../../client/index.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { guestLink } from "../../state/guest/credentials.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";
import { FileIcon } from "../list/file-icon.tsx";
import { decodeText } from "./decode-text.ts";
import { isInert, mediaTypeOf, previewKindOf } from "./preview-kind.ts";

/** How many bytes of a text are shown in the details panel (`beside`) and in the viewer (`alone`). */
const textBytes = { beside: 16 * 1024, alone: 512 * 1024 };
/** The size limit for content that is loaded into memory: images, and audio or video without a presigned URL. */
const maxInMemoryBytes = 32 * 1024 * 1024;
/** The lifetime of a presigned URL: long enough to watch a film with pauses. */
const linkSeconds = 24 * 3600;

type PreviewContent =
  | { readonly type: "text"; readonly content: string; readonly isComplete: boolean }
  | { readonly type: "address"; readonly url: string }
  /** The file cannot be previewed here. */
  | { readonly type: "none"; readonly reason: "noPreview" | "tooLarge" | "tooSmall" | "noDocument" | "notUtf8" };

type Previewed = Pick<FileRecordJson, "name" | "size" | "contentType">;

interface PreviewProps {
  readonly record: Previewed;
  /** Previews this version instead of the current file. */
  readonly version?: number;
  /** True in the full-window viewer, false in the details panel. */
  readonly isFullSize?: boolean;
}

export function Preview({ record, version, isFullSize = false }: PreviewProps) {
  const { name, size, contentType } = record;
  const [preview, setPreview] = useState<PreviewContent>();
  /** True if the browser cannot decode the image, video or audio. */
  const [isBroken, setBroken] = useState(false);
  const [error, setError] = useState<unknown>();
  const kind = previewKindOf(contentType);
  useEffect(() => {
    const controller = new AbortController();
    const api = client.peek();
    const load =
      api === undefined
        ? Promise.resolve(undefined)
        : loadPreview(record, { api, version, isFullSize, signal: controller.signal });
    load.then(
      (loaded) => (controller.signal.aborted ? revokeUrl(loaded) : setPreview(loaded)),
      (thrown: unknown) => controller.signal.aborted || setError(thrown),
    );
    return () => controller.abort();
  }, [name, version, size, contentType, isFullSize]);
  useEffect(() => () => revokeUrl(preview), [preview]);
  const strings = { ...text.value.file, noDocument: text.value.versions.noDocument };
  if (size === 0) return null;
  if (preview?.type === "none") return <p class="preview none">{strings[preview.reason]}</p>;
  // Only trying tells: Safari shows HEIC and TIFF, for example, and other browsers do not.
  if (isBroken)
    return (
      <p class="preview none">
        <FileIcon name={name} contentType={contentType} />
        {strings.notShown}
      </p>
    );
  const url = preview?.type === "address" ? preview.url : undefined;
  const label = escapeUnprintable(name);
  const fail = () => setBroken(true);
  return (
    <figure class={`preview ${kind}`}>
      <ErrorMessage error={error} />
      {preview?.type === "text" && <pre tabIndex={0}>{preview.content}</pre>}
      {preview?.type === "text" && !preview.isComplete && (
        <figcaption>{strings.truncated(textBytes[isFullSize ? "alone" : "beside"])}</figcaption>
      )}
      {url !== undefined && kind === "image" && <img src={url} alt={`${strings.preview}: ${label}`} onError={fail} />}
      {url !== undefined && kind === "audio" && <audio src={url} controls aria-label={label} onError={fail} />}
      {url !== undefined && kind === "video" && <video src={url} controls aria-label={label} onError={fail} />}
      {url !== undefined && kind === "document" && <iframe src={url} title={label} />}
    </figure>
  );
}

interface LoadOptions {
  readonly api: DepositoClient;
  readonly version: number | undefined;
  readonly isFullSize: boolean;
  readonly signal: AbortSignal;
}

async function loadPreview(
  record: Previewed,
  { api, version, isFullSize, signal }: LoadOptions,
): Promise<PreviewContent> {
  const { name, size, contentType } = record;
  const kind = previewKindOf(contentType);
  if (kind === undefined || (kind === "document" && !navigator.pdfViewerEnabled))
    return { type: "none", reason: "noPreview" };
  if (kind === "document" && !isFullSize) return { type: "none", reason: "tooSmall" };
  if (kind === "text") {
    const end = Math.min(size, textBytes[isFullSize ? "alone" : "beside"]);
    const bytes = await (await api.get(name, { version, range: { start: 0, end }, signal })).bytes();
    const isComplete = size === end;
    const content = decodeText(bytes, { isComplete });
    return content === undefined ? { type: "none", reason: "notUtf8" } : { type: "text", content, isComplete };
  }
  // A presigned URL leads to the current file, and the browser shows a PDF only from such a URL.
  if (kind === "document" && version !== undefined) return { type: "none", reason: "noDocument" };
  const link = kind === "image" || version !== undefined ? undefined : await presignedUrl(record, api, signal);
  if (link !== undefined) return { type: "address", url: link };
  if (size > maxInMemoryBytes || kind === "document") return { type: "none", reason: "tooLarge" };
  const bytes = await (await api.get(name, { version, signal })).bytes();
  return { type: "address", url: await localUrl(bytes, contentType) };
}

/**
 * Returns a URL from which the browser can stream the file, or undefined if the node does not serve S3. The URL signs
 * the media type, because a page may replace the file before the browser loads it, and could imitate the console.
 */
async function presignedUrl(
  { name, contentType }: Previewed,
  api: DepositoClient,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const options = { seconds: linkSeconds, contentType: mediaTypeOf(contentType), signal };
    return await (guestLink === undefined ? api.share(name, options) : api.folderLinks.fileUrl(name, options));
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

/**
 * Returns a URL for bytes in memory. A user can open the URL in a new tab, so only types that cannot run scripts get a
 * `blob:` URL, which has the console's origin.
 */
async function localUrl(bytes: Uint8Array<ArrayBuffer>, contentType: string): Promise<string> {
  const blob = new Blob([bytes], { type: isInert(contentType) ? mediaTypeOf(contentType) : contentType });
  return isInert(contentType) ? URL.createObjectURL(blob) : await dataUrl(blob);
}

function revokeUrl(preview: PreviewContent | undefined): void {
  if (preview?.type === "address" && preview.url.startsWith("blob:")) URL.revokeObjectURL(preview.url);
}

/** Returns a `data:` URL, which has an opaque origin wherever it is opened. */
function dataUrl(blob: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => (typeof reader.result === "string" ? resolve(reader.result) : undefined);
    reader.onerror = () => reject(reader.error ?? new Error("the image could not be read"));
    reader.readAsDataURL(blob);
  });
}
