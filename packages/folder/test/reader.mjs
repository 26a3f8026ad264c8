// Reads a database once, and closes it when its input ends.
import { openPlainDatabase } from '@bellwether/testbed';

const database = openPlainDatabase(process.argv[2]);
console.log(database.prepare('SELECT count(*) FROM t').all());
process.stdin.on('end', () => database.close()).resume();
