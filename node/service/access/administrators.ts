/** Guards the changes to administrators, so that nobody grants or takes over more than they have. */

import { DepositoError } from "../../base/errors.ts";
import { hasOperators, operatorsOnly } from "../../catalog/apply/prechecks.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import type { Grant } from "../request/grant.ts";

/**
 * For a grant with full access that makes, changes or removes an administrator. The log has the same rule
 * (`refuseNonOperator`), but cannot tell a temporary key from its parent.
 * @throws {DepositoError} `forbidden`
 */
export function requireManagesAdministrators(catalog: CatalogView, grant: Grant): void {
  const isNodeItself = grant.provenBy === undefined;
  if (hasOperators(catalog, grant.clientId) && !grant.isOperator && !isNodeItself)
    throw new DepositoError("forbidden", operatorsOnly);
}
