// What the API says about znodes (docs/http-api.md), and paths.

import type { Schema } from "../shell/api";

export type Znode = Schema<"Znode">;
export type Child = Schema<"Child">;
export type AclEntry = Schema<"AclEntry">;
export type Permission = AclEntry["permissions"][number];

/** The page shows no more of a value than this, and does not edit a larger one. */
export const VALUE_BYTES_MAX = 2 ** 20;

export const childPath = (parent: string, name: string): string => `${parent === "/" ? "" : parent}/${name}`;
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";
export const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

/** From the root down to `path` itself. */
export const lineage = (path: string): string[] => [
  "/",
  ...[...path.matchAll(/\/[^/]+/g)].map((part) => path.slice(0, part.index + part[0].length)),
];
