/** Whether the checkout's node_modules has the links to the package and to its command. */
export function isLinked(repo: string): boolean;

/** Creates the links that are missing or that point somewhere else. */
export function linkPackage(repo: string): void;
