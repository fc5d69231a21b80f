import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { DepositoProblem, DigestMismatch, NodesUnreachable } from "../../client/index.ts";
import { text } from "../text/text.ts";

interface ErrorMessageProps {
  readonly error: unknown;
  /** Replaces the node's message where the page has a better one. */
  readonly message?: string | undefined;
}

/** The message of an error, with a link to its explanation; nothing without an error. */
export function ErrorMessage({ error, message }: ErrorMessageProps) {
  if (error === undefined) return null;
  const { requestId, helpLink } = text.value;
  if (message !== undefined || !(error instanceof DepositoProblem)) {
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
        {/* Opened beside the page, so that nothing here is lost. */}
        <a href={`/problems/${encodeURIComponent(error.slug)}`} target="_blank" rel="noreferrer">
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

function describeError(error: unknown): string {
  const { unreachable, digest, unexpected } = text.value.problems;
  if (error instanceof NodesUnreachable) return unreachable;
  if (error instanceof DigestMismatch) return digest;
  return error instanceof Error ? `${unexpected} ${error.message}` : unexpected;
}
