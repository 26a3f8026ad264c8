# Build it from the root of the repository: see README.md.
ARG BASE=docker.io/library/node:26-bookworm-slim
FROM ${BASE}

WORKDIR /app
COPY bellwether-*.tgz ./
RUN npm init -y >/dev/null && npm pkg set type=module \
 && npm install --omit=dev ./bellwether-*.tgz fastify@5 && rm bellwether-*.tgz
COPY examples/shop/dist/*.js ./
RUN mkdir /data && chown 1000:1000 /data

ENV NODE_ENV=production HOST=0.0.0.0 BELLWETHER_DATA_DIR=/data/shop
USER 1000:1000
# HTTP, discovery and consensus
EXPOSE 3000 7400 7401
# Not `npm start`: the program must receive SIGTERM itself.
CMD ["node", "main.js"]
