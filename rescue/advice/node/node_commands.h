// The commands for one node, rendered from its value and the templates of its kind.
//
// A field that is unknown becomes a placeholder, and a step before it shows the value.
#pragma once

#include "rescue/advice/node/node.h"

namespace rescue::node {

struct NodeCommand {
  std::string shell = {};  // empty: there is no such command, or it is not known
  Steps lookups = {};      // they show the values of its placeholders

  bool empty() const { return shell.empty(); }
  // Returns the command with its lookups in parentheses, for use inside a sentence.
  Prose InProse() const;
};

// `member` has the words that stand for a member (KindProcedures::others).
NodeCommand CommandFor(const Node& node, Template command, const Words& member = {});
std::string SentenceFor(const Node& node, Template sentence, const Words& member = {});
// Each lookup comes right before the first step that needs it.
Steps StepsFor(const Node& node, const Steps& templates, const Words& member = {});

NodeCommand StopCommand(const Node& node);
// Completes "wait until".
std::string HowToSeeStop(const Node& node);
// Returns how to restart only this member's etcd.
NodeCommand RestartCommand(const Node& node);
// Returns the command that shows kubelet's log, or an empty string.
std::string KubeletLogCommand(const Node& node);

struct StartAdvice {
  std::string note = {};  // a sentence before the command, or in its place
  NodeCommand command = {};
};
// In a StatefulSet, `member_name` gives the pod's ordinal unless the pod is known.
StartAdvice HowToStart(const Node& node, std::string_view member_name = {});

// Returns the command that lists the containers of a worker's pod.
std::string ListPodContainers(const Node& node);
// Whether a worker's kubelet has a crictl, or nothing shows that it lacks one.
bool HasCrictl(const Node& node);

}  // namespace rescue::node
