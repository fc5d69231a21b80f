// Enables the spread guard. Loaded by every process of `npm test`.
import { enableSpreadGuard } from "../../node/base/spread-guard.ts";

enableSpreadGuard();
