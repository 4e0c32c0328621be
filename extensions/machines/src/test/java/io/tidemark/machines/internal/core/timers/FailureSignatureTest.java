package io.tidemark.machines.internal.core.timers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FailureSignatureTest {
  private static String causeOf(String order, String street, String reason) {
    Payload command = new Payload("Ship", MachineRecords.key("{\"street\":\"" + street + "\"}"));
    return FailureSignature.of(
            new TimerRecord(order, new MachineLogic.Timer("t", command, 0, -1), 0), reason)
        .id();
  }

  @Test
  void
      failures_that_differ_only_in_ids_numbers_quoted_text_or_request_values_have_the_same_signature() {
    String form =
        "java.io.IOException: HTTP 503 for order %s to %s, trace=%s, user '%s' at shop.Api.ship(Api.java:%s)";

    assertThat(
            causeOf("anna", "Elm Road", form.formatted("anna", "Elm Road", "9f3a-77", "A B", 10)))
        .isEqualTo(
            causeOf(
                "503", "Old Mill Lane", form.formatted("503", "Old Mill Lane", "c0ffee", "C", 12)));
  }

  @Test
  void
      failures_with_different_status_codes_exception_classes_or_wording_have_different_signatures() {
    assertThat(
            Stream.of(
                    "a.ApiException: HTTP 503",
                    "a.ApiException: HTTP 400",
                    "a.ApiException: status=503",
                    "a.ApiException: status=400",
                    "a.S3Exception: denied",
                    "a.Ec2Exception: denied",
                    "a.S3Exception: timed out")
                .map(it -> causeOf("o-1", "Elm Road", it)))
        .doesNotHaveDuplicates();
  }
}
