/** `deposito user can`: shows the server's answer to whether a user or a key may do something. */

import type { Command } from "commander";
import { actions } from "../../../client/base/rights.ts";
import { describeReason } from "../../../client/display/access-answer.ts";
import { type AccessQuestion, DepositoProblem } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { CommandError } from "../../errors/command-error.ts";
import type { Session } from "../../session.ts";

export function addUserCan(user: Command): void {
  clusterCommand(
    user
      .command("can <user> <action> <path>")
      .summary("tell whether a user or a key may do something, and why")
      .description(
        "Answers allowed, refused, or depends: on the name inside a folder, or on the request, such as its source " +
          "address. Exits with 0 if allowed, and otherwise with 5. The user may also be the id of a key. " +
          "The answer is about signed requests; deposito publish lists what is public. " +
          `The action is an S3 action or one of ${actions.join(", ")}. The path is a file or a folder, and / is all files.\n` +
          "  deposito user can ana delete photos/2026/\n" +
          "  deposito user can ana s3:GetObject docs/plan.pdf",
      ),
  ).run((session, name: string, action: string, path: string) => can(session, name, { action, path }));
}

async function can(session: Session, name: string, question: AccessQuestion): Promise<void> {
  const { output, signal } = session;
  const { users } = output.texts;
  session.useHints({ "key-not-found": users.can.listHint, forbidden: users.can.forbiddenHint });
  const result = await session
    .client()
    .userCan(name, question, { signal })
    .catch((error: unknown) => {
      const isInvalid = error instanceof DepositoProblem && ["invalid-body", "invalid-name"].includes(error.slug);
      throw isInvalid ? new CommandError("usage", error.detail) : error;
    });
  const { answer, action, path } = result;
  output.result(result, [
    `${users.can.answers[answer]}  ${action}  ${path}`,
    describeReason(result, users.can.reasons),
  ]);
  if (answer !== "allowed") session.setExitReason("conflict");
}
