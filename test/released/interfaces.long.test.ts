import { lastRelease } from "./builds.ts";
import { testInterfaces } from "./interfaces/test-interfaces.ts";

testInterfaces(lastRelease);
