import { comparedRelease } from "./choice.ts";
import { testInterfaces } from "./interfaces/test-interfaces.ts";

testInterfaces(comparedRelease);
