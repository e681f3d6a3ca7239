package io.bowline.raft.spring;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.OutcomeException;
import io.bowline.raft.model.Refusal;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/// Answers a controller's [OutcomeException] with a problem response (RFC 9457). Only a rejection's
/// reason reaches the body, because other texts name hosts, classes and files.
///
/// This advice has the lowest precedence, and is registered after the application's beans, so
/// Spring MVC asks the application's own handlers first.
@AutoConfiguration
@ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
@RestControllerAdvice
final class ProblemResponseAutoConfiguration {
  private static final GuardedLogger LOG = GuardedLogger.of(ProblemResponseAutoConfiguration.class);

  /// Spring also calls this if `failure` is only a cause of the exception that was `thrown`.
  @ExceptionHandler(OutcomeException.class)
  ProblemDetail respond(OutcomeException failure, Exception thrown) throws Exception {
    if (!isFromCall(thrown)) {
      throw thrown; // The application has wrapped the failure, perhaps to choose its own status.
    }
    if (!(failure.refusal().orElse(null) instanceof Refusal.Invalid invalid)) {
      LOG.debug("an HTTP request has failed", "reason", failure.getMessage());
      return ProblemDetail.forStatus(
          failure.mayHaveBeenApplied()
              ? HttpStatus.GATEWAY_TIMEOUT
              : HttpStatus.SERVICE_UNAVAILABLE);
    } else if (invalid.kind() == Refusal.Invalid.Kind.REJECTED) {
      return ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, invalid.detail());
    }
    LOG.warn(failure, "an HTTP request has failed");
    return ProblemDetail.forStatus(HttpStatus.INTERNAL_SERVER_ERROR);
  }

  private static boolean isFromCall(Throwable thrown) {
    return (thrown instanceof CompletionException || thrown instanceof ExecutionException)
        ? thrown.getCause() instanceof OutcomeException
        : thrown instanceof OutcomeException;
  }
}
