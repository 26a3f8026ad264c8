import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { directorySizes } from '../../src/zookeeper/reports/directory-sizes.ts';

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'bellwether-config-'));
});
afterAll(() => rmSync(directory, { recursive: true }));

function load(name: string, text: string) {
  const file = join(directory, name);
  writeFileSync(file, text);
  return loadConfig(file);
}

describe('dataLogDir', () => {
  it('is where a zoo.cfg wants the log, with no warning', () => {
    const text = `dataDir=${directory}/data\ndataLogDir=${directory}/log\nclientPort=2181\n`;
    const { config, warnings } = load('zoo.cfg', text);
    expect(config.dataDir).toBe(join(directory, 'data', 'bellwether'));
    expect(config.dataLogDir).toBe(join(directory, 'log', 'bellwether'));
    expect(warnings).toEqual([]);
  });

  it('has no effect if it is empty or the data directory', () => {
    for (const value of [`${directory}/data/`, '']) {
      const text = `dataDir=${directory}/data\ndataLogDir=${value}\nclientPort=2181\n`;
      expect(load('zoo.cfg', text).config.dataLogDir).toBeUndefined();
    }
  });

  it('is relative to the file’s directory in YAML, and is checked like dataDir', () => {
    const { config } = load('node.yaml', 'nodeId: 1\ndataDir: data\ndataLogDir: log\n');
    expect(config.dataLogDir).toBe(join(directory, 'log'));
    expect(() => load('node.yaml', 'nodeId: 1\ndataDir: data\ndataLogDir: ${LOG}\n')).toThrow(
      /dataLogDir/,
    );
  });

  it('counts in the sizes that are reported', () => {
    const places = ['sizes', 'sizes-log'].map((name) => join(directory, name));
    for (const place of places) mkdirSync(place);
    writeFileSync(join(places[0]!, 'snapshot.snap'), 'abc');
    writeFileSync(join(places[1]!, 'log-1.seg'), 'abcdefg');
    expect(directorySizes(new Set(places))).toEqual({ dataBytes: 3, logBytes: 7 });
  });
});
