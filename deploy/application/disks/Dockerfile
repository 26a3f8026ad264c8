# An image of an application that uses joinCluster: see docs/operating/app-production.md.
FROM docker.io/library/node:26-bookworm-slim

RUN install -d -o 1000 -g 1000 /data /backups
WORKDIR /app
COPY package*.json *.tgz ./
RUN npm ci --omit=dev
COPY --chown=1000:1000 . .

ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH
ENV BELLWETHER_DATA_DIR=/data/state BACKUP_DIR=/backups
USER 1000:1000
# Not `npm start`: the program must receive SIGTERM itself.
CMD ["node", "app.js"]
