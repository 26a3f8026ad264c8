const library = require('bellwether');
const client = require('bellwether/client');
const recipes = require('bellwether/recipes');
const { runScenario } = require('./scenario.cjs');

runScenario(library, client, recipes).then((result) => console.log(JSON.stringify(result)));
