# Builds an image from the unpacked package. In its folder: docker build -f config/deploy/Dockerfile -t mesh .
FROM eclipse-temurin:25-jre
COPY . /opt/mesh
ENV PATH=/opt/mesh/bin:$PATH MESH_JAVA_OPTS=-XX:MaxRAMPercentage=50
# The archive of classes lets peers start faster, and the demo tests the image.
RUN mesh prepare && mesh demo \
 && useradd --system --uid 10001 mesh && install -d -o mesh /var/lib/mesh
USER 10001
WORKDIR /var/lib/mesh
VOLUME /var/lib/mesh
EXPOSE 7070 7600 7601
ENTRYPOINT ["mesh"]
CMD ["up", "--config=/opt/mesh/config/deploy/container.conf", "--secure=/etc/mesh/peer.pem"]
