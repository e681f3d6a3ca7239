package io.bowline.raft.testkit.jqwik;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.PropagationMode;

/// Writes a space-time diagram of the shrunk run when a property fails, and adds the file's path to
/// the failure message. Put it on a property that calls [RaftProperty#run], or on its class.
///
/// A failure that cannot be reproduced is reported as such and is not shrunk.
@Target({ElementType.METHOD, ElementType.TYPE, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Documented
@AddLifecycleHook(value = PictureHook.class, propagateTo = PropagationMode.ALL_DESCENDANTS)
public @interface Pictured {}
