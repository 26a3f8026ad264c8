// Reads a database once, and closes it when its input ends.
import { DatabaseSync } from 'node:sqlite';

const database = new DatabaseSync(process.argv[2]);
console.log(database.prepare('SELECT count(*) FROM t').all());
process.stdin.on('end', () => database.close()).resume();
