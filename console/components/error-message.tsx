/** Displays an error in the console. An API error also gets its request id and a link to the page that explains it. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { isOverQuota } from "../../client/display/over-quota.ts";
import { isUnexpected, UploadCutOff } from "../../client/errors.ts";
import { ConsentRequired, DepositoProblem, DigestMismatch, NodesUnreachable } from "../../client/index.ts";
import { baseUrl } from "../state/base-url.ts";
import { PartialFolder } from "../state/files/partial-folder.ts";
import { text } from "../text/text.ts";

interface ErrorMessageProps {
  readonly error: unknown;
  /** Shown instead of the node's message, if the caller has a more specific one. */
  readonly message?: string | undefined;
}

/** Renders nothing if `error` is undefined, or if the user has just declined the request's consequences. */
export function ErrorMessage({ error, message }: ErrorMessageProps) {
  if (error === undefined || error instanceof ConsentRequired) return null;
  const { requestId, helpLink } = text.value;
  if (message !== undefined || !(error instanceof DepositoProblem) || isOverQuota(error) || isTooLargeForProxy(error)) {
    return (
      <p class="problem" role="alert">
        {message ?? escapeUnprintable(describeError(error))}
      </p>
    );
  }
  return (
    <div class="problem" role="alert">
      <p>
        <strong>{error.title}:</strong> {escapeUnprintable(error.detail)}
      </p>
      <p class="dim">
        {/* Opens in a new tab, so that this page keeps its state. */}
        <a href={`${baseUrl}/problems/${encodeURIComponent(error.slug)}`} target="_blank" rel="noreferrer">
          {helpLink}
        </a>
        {error.requestId !== undefined && (
          <>
            {" · "}
            {requestId} <code>{error.requestId}</code>
          </>
        )}
      </p>
    </div>
  );
}

function isTooLargeForProxy(problem: DepositoProblem): boolean {
  return problem.status === 413 && isUnexpected(problem);
}

function describeError(error: unknown): string {
  const { unreachable, digest, overQuota, proxySize, uploadCutOff, unexpected } = text.value.problems;
  if (error instanceof DepositoProblem && isOverQuota(error)) return overQuota;
  if (error instanceof DepositoProblem && isTooLargeForProxy(error)) return proxySize;
  if (error instanceof PartialFolder) return text.value.files.partial(error.folder);
  if (error instanceof UploadCutOff) return uploadCutOff;
  if (error instanceof NodesUnreachable) return unreachable;
  if (error instanceof DigestMismatch) return digest;
  return error instanceof Error ? `${unexpected} ${error.message}` : unexpected;
}
