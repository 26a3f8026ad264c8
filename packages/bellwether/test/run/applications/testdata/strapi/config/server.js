module.exports = ({ env }) => ({
  host: env('HOST'),
  port: env.int('PORT'),
  app: { keys: ['only', 'for tests'] },
  logger: { updates: { enabled: false } },
});
