/* Debian's WordPress, Apache and MariaDB as one program. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Address, Application, Client } from './application.ts';
import { call, callForJson, json } from './http.ts';
import { copyProject } from './projects.ts';

const SOURCE = '/usr/share/wordpress';
const NEEDED = [SOURCE, '/usr/sbin/mariadbd', '/usr/sbin/apache2'];
const PACKAGES = 'wordpress mariadb-server apache2 libapache2-mod-php php-mysql';
const PAGE_POSTS = 100;

interface Post {
  readonly title: { readonly raw: string };
  readonly content: { readonly raw: string };
}

const route = (path: string): string => `/?rest_route=${path}`;

function clientOf(usesAio: boolean): Client {
  return {
    async write(via, title, content) {
      await call(via, route('/wp/v2/posts'), json({ title, content, status: 'publish' }));
    },
    async readAll(via) {
      const database = await callForJson<object>(via, route('/proof/database'));
      expect(database).toMatchObject({ checks: ['OK'], ...(usesAio && { usesAio }) });
      const values = new Map<string, string>();
      const query = `context=edit&orderby=id&order=asc&_fields=title.raw,content.raw&per_page=${PAGE_POSTS}`;
      // Each page begins with the last post of the one before, because one beyond the end is an error.
      for (let offset = 0; ; offset += PAGE_POSTS - 1) {
        const posts = await callForJson<Post[]>(
          via,
          route(`/wp/v2/posts&${query}&offset=${offset}`),
        );
        for (const { title, content } of posts) values.set(title.raw, content.raw);
        if (posts.length < PAGE_POSTS) return values;
      }
    },
    async upload(via, key, body) {
      const headers = {
        'content-type': 'application/octet-stream',
        'content-disposition': `attachment; filename="${key}.bin"`,
      };
      const media = await callForJson<{ source_url: string }>(via, route('/wp/v2/media'), {
        body,
        headers,
      });
      return new URL(media.source_url).pathname;
    },
    download: (via, path) => call(via, path),
  };
}

async function setUp(address: Address): Promise<void> {
  const body = new FormData();
  const password = 'only for this proof';
  const fields = { weblog_title: 'Notes', user_name: 'admin', admin_email: 'admin@example.com' };
  const passwords = { admin_password: password, admin_password2: password };
  for (const [name, value] of Object.entries({ ...fields, ...passwords })) body.set(name, value);
  expect(String(await call(address, '/wp-admin/install.php?step=2', { body }))).toMatch(/Success/);
}

/** @param io with 'aio', InnoDB uses Linux AIO, as it does where io_uring is barred */
export function wordpress(io: 'auto' | 'aio'): Application {
  const missing = NEEDED.find((it) => !existsSync(it));
  return {
    name: io === 'aio' ? 'WordPress with Linux AIO' : 'WordPress',
    folders: ['database', 'site/wp-content/uploads'],
    readyPath: route('/wp/v2/types'),
    databases: [],
    whyNot: missing && `${missing} is not installed (Debian: ${PACKAGES})`,
    install: async () => ({
      version: String(execFileSync('dpkg-query', ['-Wf', '${Version}', 'wordpress'])),
      deploy(directory) {
        execFileSync('cp', ['--recursive', '--dereference', SOURCE, join(directory, 'site')]);
        copyProject('wordpress', directory);
      },
      preparation: [
        'sh',
        '-c',
        'mariadb-install-db --no-defaults --datadir="$PWD/database" --skip-test-db && mkdir database/wordpress',
      ],
      commandFor: ({ host, port }) => [
        'bash',
        'start.sh',
        `${host}:${port}`,
        `--innodb-linux-aio=${io}`,
      ],
    }),
    setUp: (address) => setUp(address).then(() => clientOf(io === 'aio')),
  };
}
