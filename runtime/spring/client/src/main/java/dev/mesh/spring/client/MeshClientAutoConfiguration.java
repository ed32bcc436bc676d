package dev.mesh.spring.client;

import dev.mesh.client.RemoteMesh;
import dev.mesh.spring.MeshAutoConfiguration;
import dev.mesh.spring.TemporaryMesh;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/**
 * Connects to the mesh at {@code mesh.url}, and offers it as the bean {@link RemoteMesh}. {@link
 * MeshAutoConfiguration} then starts no peer, and builds its beans on this connection.
 */
@AutoConfiguration(
    before = {MeshAutoConfiguration.class, ApplicationAvailabilityAutoConfiguration.class})
public class MeshClientAutoConfiguration {
  @Bean(destroyMethod = "stop") // also if the context fails before its start
  MeshConnection meshLifecycle(
      ConfigurableApplicationContext context, Optional<TemporaryMesh> ofTest) {
    return new MeshConnection(
        context, ClientProperties.read(context.getEnvironment(), ofTest.map(TemporaryMesh::serve)));
  }

  @Bean
  @ConditionalOnMissingBean
  RemoteMesh remoteMesh(MeshConnection connection) {
    return connection.mesh;
  }

  @Bean
  @ConditionalOnMissingBean(ApplicationAvailability.class)
  MeshAvailability applicationAvailability(ObjectProvider<MeshConnection> connection) {
    return new MeshAvailability(connection);
  }
}
