# The image of a node. Build it with: docker build -f docker/Dockerfile -t quorate:0.4.0 .
FROM node:26-slim AS build
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
COPY scripts/prepare.js scripts/
RUN npm ci
COPY . .
RUN npm run build

FROM node:26-slim
COPY --from=build /source/dist /quorate
RUN ln --symbolic /quorate/cli/quorate.js /usr/local/bin/quorate
# A new volume gets the owner of the directory on which it is mounted.
RUN install --directory --owner=node --group=node --mode=0700 /var/lib/quorate
# The user `node`. Kubernetes refuses a name, because it might be another one for root.
USER 1000
WORKDIR /var/lib/quorate
# Listen on all addresses, because loopback cannot be reached from outside the container. The ports are only reachable where
# they are published with -p, and in the networks of the container. The node starts only with tokens (docs/access.md), or
# if QUORATE_RPC_OPEN and QUORATE_METRICS_OPEN say that it is open on purpose.
ENV NODE_ENV=production
ENV QUORATE_HOME=/var/lib/quorate
ENV QUORATE_NETWORK_LISTEN=0.0.0.0:7400
ENV QUORATE_RPC_LISTEN=0.0.0.0:7401
ENV QUORATE_METRICS_LISTEN=0.0.0.0:7402
EXPOSE 7400 7401 7402
HEALTHCHECK --interval=10s --timeout=15s --start-period=60s CMD ["node", "/quorate/cli/quorate.js", "node", "health"]
ENTRYPOINT ["node", "/quorate/cli/quorate.js"]
CMD ["node", "start"]
