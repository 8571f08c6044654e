// A Clang plugin that routes each condition and each call statement in the core's .cc files through mutation_point()
// (runtime.cc). It runs before any optimization, while the IR still follows the source.
#include <llvm/Demangle/Demangle.h>
#include <llvm/IR/DebugInfoMetadata.h>
#include <llvm/IR/IRBuilder.h>
#include <llvm/IR/InstIterator.h>
#include <llvm/IR/Module.h>
#include <llvm/Passes/PassBuilder.h>
#include <llvm/Passes/PassPlugin.h>
#include <llvm/Support/FormatVariadic.h>
#include <llvm/Support/Regex.h>
#include <llvm/Transforms/Utils/ModuleUtils.h>

#include <cstdlib>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace {

std::string name_of(const llvm::Function& function) {
  std::string mangled = function.getName().str();
  llvm::ItaniumPartialDemangler demangler;
  if (demangler.partialDemangle(mangled.c_str())) return mangled;
  if (demangler.isCtorOrDtor()) return "(structor)";
  const std::unique_ptr<char, decltype(&std::free)> name(demangler.getFunctionName(nullptr, nullptr), std::free);
  return name ? name.get() : mangled;
}

std::string callee_of(const llvm::Value* value) {
  const auto* call = llvm::dyn_cast<llvm::CallBase>(value);
  if (call == nullptr) return "";
  return call->getCalledFunction() == nullptr ? "(indirect)" : name_of(*call->getCalledFunction());
}

// Whether this is the result of && or ||, which Clang computes in a block named land.end or lor.end.
bool is_logical_result(const llvm::Value* value) {
  const auto* phi = llvm::dyn_cast<llvm::PHINode>(value);
  return phi != nullptr && phi->getType()->isIntegerTy(1) && phi->getParent()->getName().starts_with("l");
}

class Instrumenter {
 public:
  explicit Instrumenter(llvm::Module& module) : module_(module) {
    llvm::IRBuilder<> types(module.getContext());
    hook_ = module.getOrInsertFunction("mutation_point", types.getInt32Ty(), types.getPtrTy(), types.getInt32Ty());
    auto* declaration = llvm::cast<llvm::Function>(hook_.getCallee());
    declaration->setDoesNotThrow();
    declaration->setOnlyAccessesInaccessibleMemory();
    declaration->setWillReturn();
  }

  void run() {
    for (llvm::Function& function : module_) {
      if (function.getSubprogram() == nullptr || !core_source_.match(function.getSubprogram()->getFilename())) continue;
      ordinals_.clear();
      std::vector<llvm::Instruction*> original;
      for (llvm::Instruction& instruction : llvm::instructions(function)) original.push_back(&instruction);
      for (llvm::Instruction* instruction : original) instrument_condition(instruction);
      for (llvm::Instruction* instruction : original) instrument_call(instruction);
    }
    std::vector<llvm::GlobalValue*> all;
    for (const auto& [name, site] : sites_) all.push_back(site);
    llvm::appendToCompilerUsed(module_, all);
  }

 private:
  void instrument_condition(llvm::Instruction* instruction) {
    if (auto* branch = llvm::dyn_cast<llvm::BranchInst>(instruction); branch != nullptr && branch->isConditional()) {
      const llvm::StringRef if_true = branch->getSuccessor(0)->getName();
      const llvm::StringRef if_false = branch->getSuccessor(1)->getName();
      llvm::Value* value = branch->getCondition();
      if (!written_block_.match(if_true) && !written_block_.match(if_false)) return;
      if (llvm::isa<llvm::Constant>(value) || is_logical_result(value)) return;
      branch->setCondition(switchable(branch, value));
    } else if (is_logical_result(instruction)) {  // The last operand in `return a && b` has no branch.
      auto* phi = llvm::cast<llvm::PHINode>(instruction);
      for (unsigned i = 0; i < phi->getNumIncomingValues(); ++i) {
        llvm::Value* value = phi->getIncomingValue(i);
        llvm::Instruction* end = phi->getIncomingBlock(i)->getTerminator();
        if (llvm::isa<llvm::Constant, llvm::PHINode>(value) || value == end) continue;
        phi->setIncomingValue(i, switchable(end, value));
      }
    } else if (llvm::isa<llvm::SelectInst>(instruction) && instruction->getName().starts_with("cond")) {
      instruction->setOperand(0, switchable(instruction, instruction->getOperand(0)));
    }
  }

  void instrument_call(llvm::Instruction* instruction) {
    auto* call = llvm::dyn_cast<llvm::CallBase>(instruction);
    if (call == nullptr || !call->use_empty() || call->hasStructRetAttr() || call->doesNotReturn()) return;
    if (generated_call_.match(callee_of(call))) return;
    auto* invoke = llvm::dyn_cast<llvm::InvokeInst>(call);
    if (invoke != nullptr && llvm::isa<llvm::PHINode>(invoke->getNormalDest()->front())) return;
    llvm::GlobalVariable* site = site_of(call, call, "call");
    if (site == nullptr) return;
    llvm::BasicBlock* before = call->getParent();
    llvm::BasicBlock* body = before->splitBasicBlock(call);
    llvm::BasicBlock* after = invoke != nullptr ? invoke->getNormalDest() : body->splitBasicBlock(call->getNextNode());
    llvm::Instruction* jump = before->getTerminator();
    llvm::IRBuilder<> builder(jump);
    builder.CreateCondBr(call_hook(jump, site, builder.getTrue()), body, after);
    jump->eraseFromParent();
  }

  llvm::Value* switchable(llvm::Instruction* user, llvm::Value* condition) {
    llvm::GlobalVariable* site = site_of(user, condition, "if");
    return site == nullptr ? condition : call_hook(user, site, condition);
  }

  llvm::Value* call_hook(llvm::Instruction* before, llvm::GlobalVariable* site, llvm::Value* condition) {
    llvm::IRBuilder<> builder(before);
    return builder.CreateIsNotNull(
        builder.CreateCall(hook_, {site, builder.CreateZExt(condition, builder.getInt32Ty())}));
  }

  // Returns the site's entry in the section `mutation_sites`: a pointer to "NAME\tCALLEE\tFUNCTION". Returns null for
  // code without a location in the core. All instances of a template share their sites.
  llvm::GlobalVariable* site_of(const llvm::Instruction* user, const llvm::Value* value, const char* kind) {
    const auto has_line = [](const llvm::Instruction* at) {
      return at != nullptr && at->getDebugLoc() && at->getDebugLoc().getLine() != 0;
    };
    const auto* located = llvm::dyn_cast<llvm::Instruction>(value);
    if (!has_line(located)) located = user;
    if (!has_line(located)) return nullptr;
    const llvm::DebugLoc& location = located->getDebugLoc();
    llvm::SmallVector<llvm::StringRef> groups;
    if (!core_source_.match(location->getFilename(), &groups)) return nullptr;
    std::string name = llvm::formatv("{0}:{1}:{2}:{3}", groups[2], location.getLine(), location.getCol(), kind);
    if (const int ordinal = ++ordinals_[name]; ordinal > 1) name += std::to_string(ordinal);

    llvm::GlobalVariable*& site = sites_[name];
    if (site != nullptr) return site;
    llvm::IRBuilder<> builder(module_.getContext());
    const std::string text = name + '\t' + callee_of(value) + '\t' + name_of(*user->getFunction());
    site = new llvm::GlobalVariable(module_, builder.getPtrTy(), false, llvm::GlobalValue::PrivateLinkage,
                                    builder.CreateGlobalString(text, "", 0, &module_), "mutation_site");
    site->setSection("mutation_sites");
    return site;
  }

  llvm::Module& module_;
  llvm::FunctionCallee hook_;
  llvm::Regex core_source_{"^(.*/)?(core/.*\\.cc)$"};
  // Clang names a block after its construct. This omits loop headers, cleanups, static guards and coroutine machinery.
  llvm::Regex written_block_{"^(if\\.(then|else|end)|land\\.|lor\\.|cond\\.(true|false))"};
  llvm::Regex generated_call_{
      "^(llvm\\.|__|operator delete|\\(structor\\))|assertion_failed|points::|await_|promise_type|return_v|"
      "unhandled_exc"};
  std::map<std::string, llvm::GlobalVariable*> sites_;
  std::map<std::string, int> ordinals_;  // the number of sites at each location of the current function
};

struct MutationPass : llvm::PassInfoMixin<MutationPass> {
  static llvm::PreservedAnalyses run(llvm::Module& module, llvm::ModuleAnalysisManager&) {
    Instrumenter(module).run();
    return llvm::PreservedAnalyses::none();
  }
};

}  // namespace

extern "C" llvm::PassPluginLibraryInfo llvmGetPassPluginInfo() {
  return {LLVM_PLUGIN_API_VERSION, "mutation", "1", [](llvm::PassBuilder& builder) {
            builder.registerPipelineStartEPCallback(
                [](llvm::ModulePassManager& passes, llvm::OptimizationLevel) { passes.addPass(MutationPass()); });
          }};
}
