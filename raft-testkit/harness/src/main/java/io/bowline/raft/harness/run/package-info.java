/// The kinds of run in a campaign, and their settings. Start with `CampaignRun`.
@NullMarked
package io.bowline.raft.harness.run;

import org.jspecify.annotations.NullMarked;
