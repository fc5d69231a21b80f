/** Displays an error in the console. An API error also gets its request id and a link to the page that explains it. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { isUnexpected } from "../../client/errors.ts";
import { ConsentRequired, DepositoProblem } from "../../client/index.ts";
import { type Explanation, explainError, manualPageOf } from "../state/explain-error.ts";
import { text } from "../text/text.ts";
import { HelpLink, LinkedMessage, ManualLink } from "./manual-link.tsx";

interface ErrorMessageProps {
  readonly error: unknown;
  /** Shown instead of the error's explanation, if the caller has a more specific one. */
  readonly message?: string | undefined;
}

/** Renders nothing if `error` is undefined, or if the user has just declined the request's consequences. */
export function ErrorMessage({ error, message }: ErrorMessageProps) {
  if (error === undefined || error instanceof ConsentRequired) return null;
  const explanation = message === undefined ? explainError(error) : { message };
  if (explanation.detail === undefined)
    return (
      <p class="problem" role="alert">
        {message ?? escapeUnprintable(explanation.message)}
      </p>
    );
  return (
    <div class="problem" role="alert">
      <p>{explanation.message}</p>
      <ErrorDetail {...explanation} />
      {error instanceof DepositoProblem && <Reference problem={error} />}
    </div>
  );
}

export function ErrorDetail({ detail, isDetailPlain = false }: Explanation) {
  if (detail === undefined) return null;
  return (
    <details open={isDetailPlain}>
      <summary>{text.value.problems.technical}</summary>
      <p lang="en">
        <LinkedMessage message={detail} />
      </p>
    </details>
  );
}

function Reference({ problem }: { readonly problem: DepositoProblem }) {
  const { requestId, helpLink } = text.value;
  if (isUnexpected(problem as Error)) return null;
  const page = manualPageOf(problem);
  return (
    <p class="dim">
      {page === undefined ? (
        <HelpLink path={`problems/${encodeURIComponent(problem.slug)}`}>{helpLink}</HelpLink>
      ) : (
        <ManualLink reference={page}>{helpLink}</ManualLink>
      )}
      {problem.requestId !== undefined && (
        <>
          {" · "}
          {requestId} <code>{problem.requestId}</code>
        </>
      )}
    </p>
  );
}
