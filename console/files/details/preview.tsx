import { useEffect, useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { DepositoClient, FileRecordJson } from "../../../client/index.ts";
import { ErrorMessage } from "../../components/error-message.tsx";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";
import { decodeText } from "./decode-text.ts";
import { isInert, mediaTypeOf, previewKindOf } from "./preview-kind.ts";

/** How much of a text is shown beside the list, and alone. */
const textBytes = { beside: 16 * 1024, alone: 512 * 1024 };
/** Pictures are loaded as a whole, as is what is played where no link can be made. */
const maxInMemoryBytes = 32 * 1024 * 1024;
/** Long enough for a film with pauses. */
const linkSeconds = 24 * 3600;

type PreviewContent =
  | { readonly type: "text"; readonly content: string; readonly isComplete: boolean }
  | { readonly type: "address"; readonly url: string }
  /** It cannot be shown here. */
  | { readonly type: "none"; readonly reason: "noPreview" | "tooLarge" | "tooSmall" };

interface PreviewProps {
  readonly record: FileRecordJson;
  /** As large as the window, and not beside the list. */
  readonly isFullSize?: boolean;
}

/** What is in a file, where a browser can show it. Scripts in files never run here. */
export function Preview({ record, isFullSize = false }: PreviewProps) {
  const { name, size, contentType } = record;
  const [preview, setPreview] = useState<PreviewContent>();
  /** The browser knows no such picture, film or sound. */
  const [isBroken, setBroken] = useState(false);
  const [error, setError] = useState<unknown>();
  const kind = previewKindOf(contentType);
  useEffect(() => {
    const controller = new AbortController();
    const api = client.peek();
    const load =
      api === undefined
        ? Promise.resolve(undefined)
        : loadPreview(record, { api, isFullSize, signal: controller.signal });
    load.then(
      (loaded) => (controller.signal.aborted ? revokeUrl(loaded) : setPreview(loaded)),
      (thrown: unknown) => controller.signal.aborted || setError(thrown),
    );
    return () => controller.abort();
  }, [name, size, contentType, isFullSize]);
  useEffect(() => () => revokeUrl(preview), [preview]);
  const { file: strings } = text.value;
  if (size === 0) return null;
  if (preview?.type === "none") return <p class="preview none">{strings[preview.reason]}</p>;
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
      {isBroken && <figcaption>{strings.notShown}</figcaption>}
      {url !== undefined && kind === "document" && <iframe src={url} title={label} />}
    </figure>
  );
}

interface LoadOptions {
  readonly api: DepositoClient;
  readonly isFullSize: boolean;
  readonly signal: AbortSignal;
}

async function loadPreview(record: FileRecordJson, { api, isFullSize, signal }: LoadOptions): Promise<PreviewContent> {
  const { name, size, contentType } = record;
  const kind = previewKindOf(contentType);
  if (kind === undefined || (kind === "document" && !navigator.pdfViewerEnabled))
    return { type: "none", reason: "noPreview" };
  if (kind === "document" && !isFullSize) return { type: "none", reason: "tooSmall" };
  if (kind === "text") {
    const end = Math.min(size, textBytes[isFullSize ? "alone" : "beside"]);
    const bytes = await (await api.get(name, { range: { start: 0, end }, signal })).bytes();
    return { type: "text", content: decodeText(bytes, contentType), isComplete: size === end };
  }
  const link = kind === "image" ? undefined : await presignedUrl(name, api, signal);
  if (link !== undefined) return { type: "address", url: link };
  if (size > maxInMemoryBytes || kind === "document") return { type: "none", reason: "tooLarge" };
  const bytes = await (await api.get(name, { signal })).bytes();
  return { type: "address", url: await localUrl(bytes, contentType) };
}

/**
 * An address from which the browser itself reads what it needs next, of an origin where a file cannot act as this page; undefined where the node
 * does not speak S3.
 */
async function presignedUrl(name: string, api: DepositoClient, signal: AbortSignal): Promise<string | undefined> {
  try {
    return await api.share(name, { seconds: linkSeconds, signal });
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

/** In a tab of its own it is a document: of this page's origin only where it cannot act as one. */
async function localUrl(bytes: Uint8Array<ArrayBuffer>, contentType: string): Promise<string> {
  const blob = new Blob([bytes], { type: isInert(contentType) ? mediaTypeOf(contentType) : contentType });
  return isInert(contentType) ? URL.createObjectURL(blob) : await dataUrl(blob);
}

function revokeUrl(preview: PreviewContent | undefined): void {
  if (preview?.type === "address" && preview.url.startsWith("blob:")) URL.revokeObjectURL(preview.url);
}

/** An address that has an origin of its own, wherever it is opened. */
function dataUrl(blob: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => (typeof reader.result === "string" ? resolve(reader.result) : undefined);
    reader.onerror = () => reject(reader.error ?? new Error("the picture could not be read"));
    reader.readAsDataURL(blob);
  });
}
