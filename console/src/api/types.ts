import type { components } from "./schema";

/** The schemas of openapi.yaml. */
export type Api = components["schemas"];
