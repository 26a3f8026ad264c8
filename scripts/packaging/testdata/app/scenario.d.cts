export function runScenario(library: object, client: object, recipes: object): Promise<object>;
