# Builds an image from the unpacked package. In its folder: docker build -f config/deploy/Dockerfile -t mesh .
FROM eclipse-temurin:17-jre
COPY . /opt/mesh
ENV PATH=/opt/mesh/bin:$PATH MESH_JAVA_OPTS=-XX:MaxRAMPercentage=50
# The demo tests the image, and writes the archives of classes with which peers start faster.
RUN mesh demo && mesh up --version && mesh --version \
 && useradd --system --uid 10001 mesh && install -d -o mesh /var/lib/mesh
USER 10001
WORKDIR /var/lib/mesh
VOLUME /var/lib/mesh
EXPOSE 7070 7600 7601
ENTRYPOINT ["mesh"]
CMD ["up", "--config=/opt/mesh/config/deploy/container.conf", "--secure=/etc/mesh/peer.pem"]
