const library = require('bellwether');
const client = require('bellwether/client');
const recipes = require('bellwether/recipes');
const { runScenario } = require('../scenario.cjs');

test('runs the scenario', async () => {
  const result = await runScenario(library, client, recipes);
  expect(result).toEqual(JSON.parse(process.env.EXPECTED));
}, 60_000);

test('loads the testing tools', () => {
  expect(Object.keys(require('bellwether/testing'))).not.toEqual([]);
});
