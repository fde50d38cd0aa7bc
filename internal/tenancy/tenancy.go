// Package tenancy decides which namespace owns a name. It is pure. The webhook, plan and zonecontroller all follow its four laws:
//
//  1. A team owns its host, and what gives a certificate for it. At a zone's apex, the addresses, the mail records and the wildcard can
//     have different owners.
//  2. An object yields to one whose traffic it only carries.
//  3. A name changes hands like any deletion: after a delay, unless the next namespace requests the same answer.
//  4. An owner that returns within an hour gets its name back.
//
// [Title] is the first law: it says what is owned as a whole. [Contest.Decide] is the other three, for one title. Its caller describes the
// objects as a list of [Claimant], and keeps the resulting [Tenure] for the next decision.
package tenancy
