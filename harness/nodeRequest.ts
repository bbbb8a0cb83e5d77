/** Lets a fake node read the request out of a program that it is given. */

/** Returns the arguments for the function, or undefined if the text is not the program with this entry. */
export function requestTo<Request>(entry: string, source = ""): Request | undefined {
  if (!source.includes(`\nrun("pulumi_pacemaker.${entry}"`)) return undefined;
  return JSON.parse(JSON.parse(/^\}, (".*")\)$/m.exec(source)![1]!) as string) as Request;
}
