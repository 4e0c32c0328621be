package io.tidemark.internal.apicheck;

import java.util.ArrayList;
import java.util.List;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.xml.sax.InputSource;

/** Checks that the BOM still has each artifact ID that an application's build may name. */
final class ArtifactCheck {
  /** Selects the BOM's own ID and those of the modules, regardless of the XML namespace. */
  private static final String OWN_ARTIFACT_IDS =
      "//*[*[local-name()='groupId']='io.tidemark']/*[local-name()='artifactId']";

  private ArtifactCheck() {}

  static Findings compare(Build released, Build current) throws XPathExpressionException {
    List<String> releasedIds = readArtifactIds(released);
    List<String> currentIds = readArtifactIds(current);
    List<Break> breaks =
        releasedIds.stream()
            .filter(id -> !currentIds.contains(id))
            .map(id -> Break.documented("artifact " + id, "The BOM no longer has this artifact."))
            .toList();
    return new Findings("artifact IDs", releasedIds.size(), breaks);
  }

  private static List<String> readArtifactIds(Build build) throws XPathExpressionException {
    var bom =
        new InputSource(build.sources().resolve("distribution/bom/pom.xml").toUri().toString());
    List<String> ids = new ArrayList<>();
    XPathFactory.newDefaultInstance()
        .newXPath()
        .evaluateExpression(OWN_ARTIFACT_IDS, bom, XPathNodes.class)
        .forEach(id -> ids.add(id.getTextContent()));
    return ids;
  }
}
