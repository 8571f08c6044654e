#include "sim/plan/plan.h"

#include <string_view>

namespace chasqui::sim {

const char* word(ItemKind kind) {
  switch (kind) {
#define CHASQUI_SIM_ITEM(name, word, meaning) \
  case ItemKind::name: return word;
    CHASQUI_SIM_ITEMS(CHASQUI_SIM_ITEM)
#undef CHASQUI_SIM_ITEM
  }
  return "?";
}

bool is_trick(ItemKind kind) {
#define CHASQUI_SIM_TRICK(name, word, meaning) \
  if (kind == ItemKind::name) return true;
  CHASQUI_SIM_TRICKS(CHASQUI_SIM_TRICK)
#undef CHASQUI_SIM_TRICK
  return false;
}

bool is_deed(ItemKind kind) {
#define CHASQUI_SIM_DEED(name, word, meaning) \
  if (kind == ItemKind::name) return true;
  CHASQUI_SIM_DEEDS(CHASQUI_SIM_DEED)
#undef CHASQUI_SIM_DEED
  return false;
}

bool subject_is_node(ItemKind kind) {
  switch (kind) {
#define CHASQUI_SIM_ITEM(name, word, meaning) \
  case ItemKind::name: return std::string_view(meaning).find("node `subject`") != std::string_view::npos;
    CHASQUI_SIM_ITEMS(CHASQUI_SIM_ITEM)
#undef CHASQUI_SIM_ITEM
  }
  return false;
}

bool object_is_node(ItemKind kind) {
  return kind == ItemKind::Cut || kind == ItemKind::CutRanges || kind == ItemKind::LinkBreak ||
         kind == ItemKind::LinkStall;
}

const char* word(PlanClass plan_class) {
  switch (plan_class) {
    case PlanClass::Calm: return "calm";
    case PlanClass::Single: return "single";
    case PlanClass::Swarm: return "swarm";
    case PlanClass::Hostile: return "hostile";
    case PlanClass::Beyond: return "beyond";
  }
  return "?";
}

}  // namespace chasqui::sim
