# Three members on Azurite. Build the image first: see functions/docs/operate/cluster.md.
name: pipeline-cluster

x-member: &member
  image: pipeline:latest
  pull_policy: never
  environment:
    AzureWebJobsStorage: UseDevelopmentStorage=true;DevelopmentStorageProxyUri=http://azurite
  depends_on:
    - azurite
  # A member exits if storage is not up yet.
  restart: on-failure
  # A member drains for up to 35 seconds.
  stop_grace_period: 45s

services:
  azurite:
    image: mcr.microsoft.com/azure-storage/azurite:latest
    command: azurite --blobHost 0.0.0.0 --queueHost 0.0.0.0 --tableHost 0.0.0.0 --skipApiVersionCheck --disableProductStyleUrl --location /data
    volumes:
      - azurite:/data

  # The events are in this member's volume.
  front:
    <<: *member
    command: [serve, --cluster, --listen, 0.0.0.0, --name, front, --advertise, front, --role, "timers,hubs"]
    ports:
      - 127.0.0.1:7071:7071
    volumes:
      - front:/home/app

  worker:
    <<: *member
    command: [serve, --cluster, --listen, 0.0.0.0, --role, "tasks,streams,timers"]
    deploy:
      replicas: 2

volumes:
  azurite:
  front:
