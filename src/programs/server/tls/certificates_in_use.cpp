#include "programs/server/tls/certificates_in_use.hpp"

#include <algorithm>
#include <utility>

#include "programs/server/config/tls_config.hpp"
#include "support/base/excerpt.hpp"

namespace quorate::server {

CertificatesInUse::Token CertificatesInUse::add(std::vector<std::string> chain, const std::string& subject,
                                                const std::string& host) {
  if (chain.empty()) {
    return nullptr;
  }
  const std::string id = net::tls::certificate_id(chain.front());
  std::unique_lock lock(mutex_);
  if (const auto known = entries_.find(id); known != entries_.end()) {
    return known->second;
  }
  lock.unlock();  // Decoding is slow, and must not hold up the other handshakes.
  const auto entry = std::make_shared<Entry>();
  entry->client = excerpt(subject) + " at " + host;
  entry->facts = net::tls::facts_of_chain(chain);
  entry->chain = std::move(chain);
  lock.lock();
  return entries_.try_emplace(id, entry).first->second;
}

std::vector<std::shared_ptr<CertificatesInUse::Entry>> CertificatesInUse::used() const {
  const std::scoped_lock lock(mutex_);
  std::vector<std::shared_ptr<Entry>> found;
  for (const auto& [id, entry] : entries_) {
    if (entry.use_count() > 1) {
      found.push_back(entry);
    }
  }
  return found;
}

void CertificatesInUse::verify(const net::tls::ContextPtr& context) {
  for (const std::shared_ptr<Entry>& entry : used()) {
    if (std::exchange(entry->verified_with, context) != context) {
      entry->is_trusted = net::tls::trusts_client(*context, entry->chain);
    }
  }
  const std::scoped_lock lock(mutex_);
  std::erase_if(entries_, [](const auto& each) { return each.second.use_count() == 1; });
}

void CertificatesInUse::report(const net::tls::Context& context, std::int64_t now, admin::LockoutReport& into) const {
  constexpr std::int64_t warning_seconds = std::int64_t{30} * 86'400;
  constexpr std::size_t examples_max = 20;
  const auto note = [](admin::ClientCertificates& list, const Entry& entry) {
    if (list.count++ < examples_max) {
      list.examples.push_back(entry.client);
    }
  };
  std::vector<std::string> authorities = net::tls::trusted_subjects(context);
  std::erase_if(authorities, [](const std::string& each) { return !is_init_authority(each); });
  if (authorities.size() > 1) {
    into.rotations.emplace_back("authority");
  }
  std::vector<std::shared_ptr<Entry>> entries = used();
  std::ranges::sort(entries, {}, [](const auto& each) { return each->facts.expiry; });
  for (const std::shared_ptr<Entry>& entry : entries) {
    const net::tls::ChainFacts& facts = entry->facts;
    if (!entry->is_trusted || facts.expiry <= now) {
      note(into.refused, *entry);
    } else if (facts.expiry < now + warning_seconds) {
      into.first_end_ms = into.ending.count == 0 ? static_cast<std::uint64_t>(facts.expiry) * 1000 : into.first_end_ms;
      note(into.ending, *entry);
    }
    // `quorate init` puts the authority that issues new certificates first.
    if (authorities.size() > 1 && is_init_authority(facts.issuer) && facts.issuer != authorities.front()) {
      note(into.outdated, *entry);
    }
  }
}

}  // namespace quorate::server
