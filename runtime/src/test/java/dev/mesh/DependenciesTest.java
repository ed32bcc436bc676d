package dev.mesh;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;

/**
 * Checks that an application that embeds the mesh does not inherit the dependencies of standalone
 * peers.
 */
class DependenciesTest {
  @Test
  void theLibrariesOfLaunchedPeersAreOptionalDependencies() throws Exception {
    Document pom =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(Path.of("pom.xml").toFile());
    NodeList optional =
        (NodeList)
            XPathFactory.newInstance()
                .newXPath()
                .evaluate(
                    "/project/dependencies/dependency[optional='true']/groupId",
                    pom,
                    XPathConstants.NODESET);
    Set<String> groups = new TreeSet<>();
    for (int i = 0; i < optional.getLength(); i++) {
      groups.add(optional.item(i).getTextContent());
    }
    assertEquals(
        Set.of(
            "ch.qos.logback",
            "info.picocli",
            "io.micrometer",
            "io.modelcontextprotocol.sdk",
            "io.projectreactor",
            "org.bouncycastle",
            "org.hdrhistogram"),
        groups);
  }

  @Test
  void applicationsKeepTheirLoggingConfiguration() {
    assertNull(getClass().getResource("/logback.xml"));
  }
}
